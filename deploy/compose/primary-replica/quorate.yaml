# Shared configuration for the nodes in compose.yaml. Each node gets its name, role, address and certificate from environment variables.
cluster: compose
node.data_dir: /var/lib/quorate
listen.host: 0.0.0.0
replication.mode: semi-sync
memory.budget: 1GiB
tls.ca_path: /etc/quorate/tls/ca.pem
auth.required: true
# Uncomment after the first start, so that a primary that loses its disk never bootstraps a new cluster:
# membership.allow_bootstrap: false
