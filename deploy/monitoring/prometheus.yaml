# A Prometheus configuration for one schedd cluster. Give each cluster a job of its own whose name
# contains "schedd": the alert rules and dashboards tell clusters apart by it.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yaml

scrape_configs:
  - job_name: schedd
    # Keeps schedd's label "namespace" where service discovery attaches one of that name.
    honor_labels: true
    static_configs:
      # The admin port of every node.
      - targets: ['10.0.0.1:7402', '10.0.1.1:7402', '10.0.2.1:7402']
    # With TLS:
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/schedd-authority.pem }
