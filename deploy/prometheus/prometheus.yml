# Prometheus configuration for docker-compose.yml. For another cluster, set the targets to each node's admin_addr.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: messenger
    # An operator credential with the watch role.
    authorization:
      credentials_file: /run/messenger/prometheus
    static_configs:
      - targets: ["node-1:7601", "node-2:7601", "node-3:7601"]
