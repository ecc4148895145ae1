#!/usr/bin/env bash
# etcd: the same three grants give a role different permissions, depending on the order of the first two.
#
# Versions: etcd and etcdctl 3.4.16 (conda-forge).
# Expected: granting write on a range either always adds to an earlier read grant on that range or always replaces it.
# Happens: a role gets read on [a, z) and on [a, b), and then write on [a, z). If the wide read grant came first, the write
#   grant replaces it, and reading key m is denied. If the narrow one came first, the role keeps all three.
# Why it matters: a provisioning tool that applies grants from an unordered collection creates roles that work in one
#   cluster and lose read access in another. Every grant reports success. Grant readwrite once instead.
# Seen:
#   read a..z, read a..b, write a..z: get m returns Error: etcdserver: permission denied
#   read a..b, read a..z, write a..z: get m returns value
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27479}
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >install.log 2>&1 || { cat install.log; exit 2; }
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=127.0.0.1:$port

env/bin/etcd --data-dir data --bcrypt-cost 4 --listen-client-urls "http://127.0.0.1:$port" \
  --advertise-client-urls "http://127.0.0.1:$port" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
ctl() { env/bin/etcdctl "$@"; }
for _ in $(seq 60); do ctl put m value >/dev/null 2>&1 && break; sleep 0.5; done

{
  for ends in zb bz; do
    ctl role add $ends
    ctl role grant-permission $ends read a "${ends:0:1}"
    ctl role grant-permission $ends read a "${ends:1:1}"
    ctl role grant-permission $ends write a z
    ctl user add $ends:example
    ctl user grant-role $ends $ends
  done
  ctl user add root:example
  ctl user grant-role root root
  ctl auth enable
} >setup.log 2>&1 || { cat setup.log; exit 2; }

for ends in zb bz; do
  echo "read a..${ends:0:1}, read a..${ends:1:1}, write a..z: get m returns $(ctl --user $ends:example get m 2>&1 | tail -n 1)"
done | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
read a..z, read a..b, write a..z: get m returns Error: etcdserver: permission denied
read a..b, read a..z, write a..z: get m returns value
SEEN
