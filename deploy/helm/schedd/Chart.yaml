apiVersion: v2
name: schedd
description: A clustered task scheduler
type: application
version: 0.13.0
appVersion: "0.13.0"
# For pods numbered from 1, as nodes are, and for minDomains.
kubeVersion: ">=1.30.0-0"
