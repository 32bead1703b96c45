# A node of schedd. The same file on every machine, but for node.id.
# All settings with their defaults: /usr/lib/schedd/engine/kernel/config.js.

node:
  id: 1
  dataDirectory: /var/lib/schedd

cluster:
  # Nodes of different clusters never talk to each other. It is in their certificates, too.
  name: prod
  # Fixed for the life of the cluster.
  shards: 16
  replicationFactor: 3
  # One for each machine: replicas are spread over zones.
  nodes:
    - { id: 1, zone: a, client: 10.0.0.1:7400, peer: 10.0.0.1:7401, admin: 10.0.0.1:7402 }
    - { id: 2, zone: b, client: 10.0.1.1:7400, peer: 10.0.1.1:7401, admin: 10.0.1.1:7402 }
    - { id: 3, zone: c, client: 10.0.2.1:7400, peer: 10.0.2.1:7401, admin: 10.0.2.1:7402 }

# Without these two whoever reaches a port may do everything.
tls:
  certificateFile: /etc/schedd/node.pem
  keyFile: /etc/schedd/node.key
  authorityFile: /etc/schedd/authority.pem
access:
  rootKeyFile: /etc/schedd/root.key

# Seals the secrets that sign webhooks.
secrets:
  keyFile: /etc/schedd/secrets.key

# Private networks that webhooks may reach: ["10.1.0.0/16"]
webhook:
  allowNetworks: []

# A longer payload is refused; at most 1048576.
tasks:
  payloadBytesMax: 262144
