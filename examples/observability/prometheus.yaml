# Scrapes all programs of disco. Replace HOST, or let Prometheus find its targets in the registry (../prometheus).
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [ALERTS]
scrape_configs:
  # Agents need `telemetry { prometheus_retention_time = "60s" }`. With access control, add the token:
  #   authorization: { credentials_file: /etc/prometheus/disco-token }
  - job_name: disco
    metrics_path: /v1/agent/metrics
    static_configs: [{ targets: ["HOST:8500"] }]
  # The other programs need `-http ADDRESS`.
  - job_name: disco-registrator
    static_configs: [{ targets: ["HOST:9501"] }]
  - job_name: disco-template
    static_configs: [{ targets: ["HOST:9502"] }]
  - job_name: disco-env
    static_configs: [{ targets: ["HOST:9503"] }]
