# Shared configuration for the nodes in compose.yaml. Each node gets its name, address and certificate from environment variables.
cluster: compose
node.data_dir: /var/lib/quorate
listen.host: 0.0.0.0
members:
  - n1=n1:7400
  - n2=n2:7400
  - n3=n3:7400
memory.budget: 1GiB
tls.ca_path: /etc/quorate/tls/ca.pem
auth.required: true
# Uncomment after the first start, so that nodes that lose their disks never bootstrap a new cluster:
# membership.allow_bootstrap: false
