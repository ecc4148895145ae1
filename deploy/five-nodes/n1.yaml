# Node 1 of 5 over three sites (two, two and one): any two machines, or any one site, may fail.
cluster: quorate
node:
  name: n1
  data_dir: /var/lib/quorate
listen:
  host: 0.0.0.0
advertise_host: 10.0.1.1  # 0.0.0.0 can be listened on but not called
members:
  - n1=10.0.1.1:7400
  - n2=10.0.1.2:7400
  - n3=10.0.2.3:7400
  - n4=10.0.2.4:7400
  - n5=10.0.3.5:7400
preset: wan         # patient time-outs: round trips between the sites are up to some hundred milliseconds
raft:
  log_keep_bytes: 4GiB   # a site that was cut off for long shall catch up from the log, not by a checkpoint
insecure: true
# Uncomment after the first start, so that nodes that lose their disks never bootstrap a new cluster:
# membership.allow_bootstrap: false
