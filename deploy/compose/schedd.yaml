# The nodes of compose.yaml, which gives each its id in SCHEDD_NODE_ID.
node:
  dataDirectory: /var/lib/schedd
cluster:
  name: compose
  nodes:
    - { id: 1, client: schedd-1:7400, peer: schedd-1:7401, admin: schedd-1:7402 }
    - { id: 2, client: schedd-2:7400, peer: schedd-2:7401, admin: schedd-2:7402 }
    - { id: 3, client: schedd-3:7400, peer: schedd-3:7401, admin: schedd-3:7402 }
# For development: there is neither TLS nor access control.
insecure: true
webhook:
  # Docker's usual networks, so that webhooks reach your other containers.
  allowNetworks: [172.16.0.0/12, 192.168.0.0/16]
