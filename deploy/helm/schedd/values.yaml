image:
  # Required: where you pushed the image.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# 1, 3 or 5 nodes. Each holds a replica of every shard. Fixed once the cluster exists.
replicas: 3

cluster:
  # As in the certificates. Default: the name of the release.
  name: ""
  # Fixed once the cluster exists.
  shards: 16

# A Secret with authority.pem, and node-N.pem and node-N.key for each node.
tlsSecret: ""
# A Secret with root.key and secrets.key.
keysSecret: ""
# Allows a cluster without these Secrets. Anyone who reaches its pods can then do everything.
insecure: false

# More settings for every node, as in schedd.yaml: webhook, log, tls.clients, ...
config:
  # All addresses, so that `kubectl port-forward` reaches the dashboard. With IPv6: "::".
  admin: { listenHost: 0.0.0.0 }

storage:
  size: 20Gi
  # Default: the default class of the Kubernetes cluster.
  className: ""

resources:
  requests: { cpu: "1", memory: 2Gi }

zones:
  topologyKey: topology.kubernetes.io/zone
  # DoNotSchedule: a pod waits until it has a zone of its own, or the least used one.
  # ScheduleAnyway: also runs on machines without zones.
  whenUnsatisfiable: DoNotSchedule

# How long a pod waits for its drain before it stops anyway.
drainSeconds: 30

# The DNS suffix of the Kubernetes cluster.
clusterDomain: cluster.local

podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
