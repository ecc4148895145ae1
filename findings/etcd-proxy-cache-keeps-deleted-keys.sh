#!/usr/bin/env bash
# etcd's gRPC proxy keeps serving keys that were deleted through that same proxy.
#
# Versions: etcd and etcdctl 3.4.16 (conda-forge).
# Expected: with one member and one proxy, a serializable read reflects the writes that the proxy has acknowledged.
# Happens: the proxy caches serializable reads. A delete of one key invalidates the cache, but the revocation of the key's lease and
#   a delete with --from-key do not. A cached read with --from-key also misses a later put. The member has the correct result.
# Why it matters: service discovery combines leases with serializable reads, so a client of the proxy finds instances that are gone.
# Seen:
#   del KEY: member [], proxy []
#   lease revoke: member [], proxy [b]
#   del --from-key: member [], proxy [c1]
#   put, then get --from-key: member [d1 d2], proxy [d1]
set -euo pipefail
dir=$(mktemp -d) && trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27379}
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >"$dir/install.log" 2>&1 || { cat "$dir/install.log"; exit 2; }
cd "$dir"
export ETCDCTL_API=3 PATH=$dir/env/bin:$PATH
member() { etcdctl --endpoints "127.0.0.1:$port" "$@"; }
proxy() { etcdctl --endpoints "127.0.0.1:$((port + 2))" "$@"; }

etcd --data-dir data --listen-client-urls "http://127.0.0.1:$port" --advertise-client-urls "http://127.0.0.1:$port" \
  --listen-peer-urls "http://127.0.0.1:$((port + 1))" >member.log 2>&1 &
for _ in $(seq 60); do member get x >/dev/null 2>&1 && break; sleep 0.5; done
etcd grpc-proxy start --endpoints "127.0.0.1:$port" --listen-addr "127.0.0.1:$((port + 2))" --data-dir proxy >proxy.log 2>&1 &
for _ in $(seq 60); do proxy get x >/dev/null 2>&1 && break; sleep 0.5; done

keys() { "$@" --consistency s --keys-only | xargs; }
# Reads a range through the proxy, makes a change through the proxy, and reads the range again from both.
check() {
  local name=$1 range
  read -ra range <<<"$2"
  shift 2
  keys proxy get "${range[@]}" >/dev/null
  proxy "$@" >/dev/null
  sleep 3
  echo "$name: member [$(keys member get "${range[@]}")], proxy [$(keys proxy get "${range[@]}")]"
}
{
  proxy put a 1 >/dev/null
  check 'del KEY' a del a
  lease=$(proxy lease grant 600 | cut -d' ' -f2)
  proxy put b 1 --lease "$lease" >/dev/null
  check 'lease revoke' b lease revoke "$lease"
  proxy put c1 1 >/dev/null
  check 'del --from-key' c1 del c --from-key
  proxy put d1 1 >/dev/null
  check 'put, then get --from-key' 'd --from-key' put d2 1
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
del KEY: member [], proxy []
lease revoke: member [], proxy [b]
del --from-key: member [], proxy [c1]
put, then get --from-key: member [d1 d2], proxy [d1]
SEEN
