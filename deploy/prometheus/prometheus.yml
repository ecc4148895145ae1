# Scrapes the nodes of three-nodes/ with a client certificate. See "Monitoring" in deploy/README.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - quorate.rules.yaml
scrape_configs:
  # The alert rules depend on the job's name. Scrape mirrors in a copy named quorate-mirrors.
  - job_name: quorate
    # Keep the cluster and node labels that the nodes report.
    honor_labels: true
    scheme: https
    tls_config:
      ca_file: /etc/prometheus/quorate/ca.pem
      cert_file: /etc/prometheus/quorate/prometheus.pem
      key_file: /etc/prometheus/quorate/prometheus-key.pem
    static_configs:
      - targets: ["10.0.0.1:7402", "10.0.0.2:7402", "10.0.0.3:7402"]
        # A node that is down cannot report its cluster, so repeat the cluster's name here.
        labels: {cluster: quorate}
