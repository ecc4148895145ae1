# Node 1 of 3, one data centre: any one machine may fail.
# Everything else has a default: `quorate config explain --config n1.yaml` shows it and says what it means.
cluster: quorate
node:
  name: n1
  data_dir: /var/lib/quorate
listen:
  host: 10.0.0.1     # this machine's own address in a network that only the cluster and its clients share
members:            # the initial voters: the same list, in the same order, on every node
  - n1=10.0.0.1:7400
  - n2=10.0.0.2:7400
  - n3=10.0.0.3:7400
preset: lan
insecure: true      # plain text beyond this machine: there is no TLS yet, so keep the network private
# Uncomment after the first start, so that nodes that lose their disks never bootstrap a new cluster:
# membership.allow_bootstrap: false
