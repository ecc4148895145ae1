# Node 2 of 5 across three sites (2 + 2 + 1). The cluster tolerates the loss of any two machines or any one site.
cluster: quorate
node:
  name: n2
  region: site-1
  data_dir: /var/lib/quorate
listen:
  host: 0.0.0.0
advertise_host: 10.0.1.2  # required because other nodes cannot connect to 0.0.0.0
members:
  - n1=10.0.1.1:7400
  - n2=10.0.1.2:7400
  - n3=10.0.2.3:7400
  - n4=10.0.2.4:7400
  - n5=10.0.3.5:7400
preset: wan         # longer timeouts, for round trips of up to a few hundred milliseconds between sites
raft:
  log_retention_bytes: 4GiB   # lets a site catch up from the log after a long partition, without a full sync
tls:                # create the files with `quorate certs create`; see README.md
  cert_path: /etc/quorate/tls/n2.pem
  key_path: /etc/quorate/tls/n2-key.pem
  ca_path: /etc/quorate/tls/ca.pem
auth:
  required: true    # every request needs a client certificate or a token
# Uncomment after the first start, so that nodes that lose their disks never bootstrap a new cluster:
# membership.allow_bootstrap: false
