# Node 3 of 3 in one data center. The cluster tolerates the loss of any one machine.
# All other settings have defaults; `quorate config explain --config n3.yaml` lists and describes them.
cluster: quorate
node:
  name: n3
  data_dir: /var/lib/quorate
listen:
  host: 10.0.0.3     # this machine's address on a network that only the cluster and its clients can reach
members:            # the initial voters; use the same list, in the same order, on every node
  - n1=10.0.0.1:7400
  - n2=10.0.0.2:7400
  - n3=10.0.0.3:7400
preset: lan
tls:                # create the files with `quorate certs create`; see README.md
  cert_path: /etc/quorate/tls/n3.pem
  key_path: /etc/quorate/tls/n3-key.pem
  ca_path: /etc/quorate/tls/ca.pem
auth:
  required: true    # every request needs a client certificate or a token
# Uncomment after the first start, so that nodes that lose their disks never bootstrap a new cluster:
# membership.allow_bootstrap: false
