#!/bin/sh
# Restores a backup into the pod's volume before its node first starts. The arguments are those of
# `schedctl backup restore`, which also repeats a restore that was interrupted.
set -eu

# A new cluster serves only after all its nodes have started. So if one answers, this pod has lost
# its volume since, and gets newer data from the others.
if [ ! -e /var/lib/schedd/data ] && schedctl node list --timeout 5s > /dev/null 2>&1; then
    echo "the cluster runs: nothing is restored"
    exit 0
fi
exec schedctl backup restore --if-empty -c "/etc/schedd/config/node-${POD_NAME##*-}.yaml" "$@"
