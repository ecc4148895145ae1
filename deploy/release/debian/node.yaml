# The configuration of this Quorate node. As installed, it runs a single-node cluster that only this machine can reach.
#
# For a cluster of several machines, replace this file BEFORE the first start. The examples and instructions are in
# /usr/share/doc/quorate/deploy. To list every setting, run: quorate config explain --config /etc/quorate/node.yaml
cluster: quorate
node:
  name: n1
  data_dir: /var/lib/quorate
listen:
  host: 127.0.0.1
members:
  - n1=127.0.0.1:7400
