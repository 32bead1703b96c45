# A node of schedd. The file is the same on every machine, except for node.id.
# "schedd init" and "schedd join" replace it, unless you have changed it.
# Check it:      runuser -u schedd -- schedd --check-config
# All settings:  /usr/share/doc/schedd/docs/reference/configuration.md

node:
  # Which entry of cluster.nodes this machine is.
  id: 1
  dataDirectory: /var/lib/schedd

cluster:
  # Nodes refuse peers of another name. The name is in their certificates too.
  name: prod
  # Fixed for the life of the cluster.
  shards: 16
  # Copies of each task: 1, 3 or 5.
  replicationFactor: 3
  # One entry for each machine. Replicas are spread over the zones.
  # client: gRPC API. peer: between nodes. admin: REST, dashboard, health, metrics.
  nodes:
    - { id: 1, zone: a, client: 10.0.0.1:7400, peer: 10.0.0.1:7401, admin: 10.0.0.1:7402 }
    - { id: 2, zone: b, client: 10.0.1.1:7400, peer: 10.0.1.1:7401, admin: 10.0.1.1:7402 }
    - { id: 3, zone: c, client: 10.0.2.1:7400, peer: 10.0.2.1:7401, admin: 10.0.2.1:7402 }

# TLS on all three ports. "schedctl certificate" makes these files.
tls:
  certificateFile: /etc/schedd/node.pem
  keyFile: /etc/schedd/node.key
  authorityFile: /etc/schedd/authority.pem

# Keys and roles. On a network, a node starts without this section or tls only with "insecure: true".
access:
  rootKeyFile: /etc/schedd/root.key

# Encrypts stored signing secrets and credentials. Keep a copy apart from the backups.
secrets:
  keyFile: /etc/schedd/secrets.key

webhook:
  # Private addresses are refused unless they are listed here: ["10.1.0.0/16"]
  allowNetworks: []

tasks:
  # Longer payloads are refused; at most 1048576.
  payloadBytesMax: 262144
  throttleProducers: true
