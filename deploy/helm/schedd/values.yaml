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
  # All addresses, so that `kubectl port-forward` reaches this port and the client port. With IPv6: "::".
  admin: { listenHost: 0.0.0.0 }

storage:
  # To change it later, see docs/operate/containers.md.
  size: 20Gi
  # Default: the default class of the Kubernetes cluster.
  className: ""

# If you set limits.memory, give at least 4Gi. The heap may take three quarters of it.
# For a smaller pod, also set config.node.memory to at most three quarters of the limit, such as
# 768Mi for 1Gi. A request above its limit is lowered to that limit.
resources:
  requests: { cpu: "1", memory: 2Gi }

zones:
  topologyKey: topology.kubernetes.io/zone
  # DoNotSchedule: a pod waits until it has a zone of its own, or the least used one.
  # ScheduleAnyway: also runs on machines without zones.
  whenUnsatisfiable: DoNotSchedule

# How long a pod waits for its drain before it stops anyway.
drainSeconds: 30

# `helm upgrade` changes nothing unless all pods are ready and `schedctl cluster health` passes.
upgradeCheck:
  enabled: true
  # How long it waits for the cluster to become healthy.
  waitSeconds: 60
  # Such as one that keeps a service mesh's sidecar out, with which a Job never ends.
  podAnnotations: {}

# Restores a backup into empty volumes before the nodes first start.
restore:
  enabled: false
  # Default: the newest.
  backupId: ""
  # Default: config.backup.location.
  location: ""
  # For an encrypted backup: a Secret with the private age key as identity.txt.
  identitySecret: ""
  # Nothing is delivered until `schedctl cluster resume`.
  paused: true
  # The first pod's log says what a restore would lose and repeat, and no node starts.
  dryRun: false
  # Further options of `schedctl backup restore`, such as --to=2026-11-27T13:20:00Z.
  args: []

# OnDelete: an upgrade replaces no pod. You delete them, one at a time.
updateStrategy: RollingUpdate

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  # Those by which your Prometheus selects ServiceMonitors.
  labels: {}
  interval: 15s
  # With mutual TLS: a Secret with tls.crt and tls.key.
  clientSecret: ""

# On OpenShift, which assigns the ids itself, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# The DNS suffix of the Kubernetes cluster.
clusterDomain: cluster.local

serviceAccountName: ""
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
extraEnv: []
extraVolumes: []
# Mount certificates without subPath, or the pods never see a renewed one.
extraVolumeMounts: []
