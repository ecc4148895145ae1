# Scrapes the nodes of three-nodes/ with a client certificate. See "Monitoring" in deploy/README.md.
rule_files:
  - quorate.rules.yaml
scrape_configs:
  - job_name: quorate
    scheme: https
    tls_config:
      ca_file: /etc/prometheus/quorate/ca.pem
      cert_file: /etc/prometheus/quorate/prometheus.pem
      key_file: /etc/prometheus/quorate/prometheus-key.pem
    static_configs:
      - targets: ["10.0.0.1:7402", "10.0.0.2:7402", "10.0.0.3:7402"]
