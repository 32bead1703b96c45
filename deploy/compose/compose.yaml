# Three nodes on one machine, for development: no TLS, no keys. See docs/operate/containers.md.
name: schedd

x-node: &node
  image: ${SCHEDD_IMAGE:-schedd:0.13.0}
  # Load it first: no public registry has this image.
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # A node ends by itself at most 30 s after timing.stopTimeoutMs. This allows for its largest value.
  stop_grace_period: 31m
  configs:
    - { source: schedd, target: /etc/schedd/schedd.yaml }
  healthcheck:
    test: [CMD-SHELL, "busybox wget -q -Y off -O /dev/null http://schedd-$$SCHEDD_NODE_ID:7402/readyz"]
    interval: 5s
    start_period: 1m

# Docker passes its user's proxy to every container, and schedctl would obey it.
x-direct: &direct { no_grpc_proxy: "schedd-1,schedd-2,schedd-3" }

services:
  schedd-1:
    <<: *node
    environment: { <<: *direct, SCHEDD_NODE_ID: "1", SCHEDCTL_ENDPOINTS: "schedd-1:7400" }
    volumes: ["data-1:/var/lib/schedd"]
    # The dashboard and REST.
    ports: ["127.0.0.1:7402:7402"]
  schedd-2:
    <<: *node
    environment: { <<: *direct, SCHEDD_NODE_ID: "2", SCHEDCTL_ENDPOINTS: "schedd-2:7400" }
    volumes: ["data-2:/var/lib/schedd"]
  schedd-3:
    <<: *node
    environment: { <<: *direct, SCHEDD_NODE_ID: "3", SCHEDCTL_ENDPOINTS: "schedd-3:7400" }
    volumes: ["data-3:/var/lib/schedd"]

configs:
  schedd: { file: ./schedd.yaml }

volumes:
  data-1:
  data-2:
  data-3:
