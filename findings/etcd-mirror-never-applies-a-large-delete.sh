#!/usr/bin/env bash
# After one prefix delete of more than 128 keys, `etcdctl make-mirror` leaves the deleted keys in the destination for good.
#
# Versions: etcd and etcdctl 3.4.16 (conda-forge), with default limits on both clusters.
# Expected: a write that the source accepts can be mirrored to a destination with the same settings.
# Happens: the mirror turns one range delete into a transaction with one operation per key, which exceeds --max-txn-ops, and it exits
#   with an error. A restarted mirror copies the keys that exist and deletes nothing, so it runs normally with a different key set.
# Why it matters: a supervisor hides the one error, and a failover to the destination brings the deleted keys back.
# Seen:
#   deleted 128 keys: destination has 0
#   deleted 129 keys: mirror exited with "Error: etcdserver: too many operations in txn request"
#   restarted mirror is up to date: source has 0, destination has 129
set -euo pipefail
dir=$(mktemp -d) && trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27379}
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >"$dir/install.log" 2>&1 || { cat "$dir/install.log"; exit 2; }
cd "$dir"
export ETCDCTL_API=3 PATH=$dir/env/bin:$PATH
from=127.0.0.1:$port to=127.0.0.1:$((port + 2))

for p in "$port" $((port + 2)); do
  etcd --data-dir "data-$p" --listen-client-urls "http://127.0.0.1:$p" --advertise-client-urls "http://127.0.0.1:$p" \
    --listen-peer-urls "http://127.0.0.1:$((p + 1))" >"$p.log" 2>&1 &
  for _ in $(seq 60); do etcdctl --endpoints "127.0.0.1:$p" get x >/dev/null 2>&1 && break; sleep 0.5; done
done
count() { etcdctl --endpoints "$1" get "$2" --prefix --keys-only | grep -c . || true; }
# Writes a new key to the source, and waits until the destination has it. The mirror applies changes in order.
catch_up() {
  etcdctl --endpoints "$from" put "marker/$1" x >/dev/null
  for _ in $(seq 100); do [ "$(count "$to" "marker/$1")" = 0 ] || return 0; sleep 0.2; done
  echo "the mirror did not catch up" && exit 2
}
fill_and_delete() {
  for i in $(seq "$1"); do etcdctl --endpoints "$from" put "job/$i" x >/dev/null; done
  catch_up "filled-$1"
  etcdctl --endpoints "$from" del job/ --prefix >/dev/null
}

timeout 120 etcdctl --endpoints "$from" make-mirror "$to" >mirror.log 2>&1 &
mirror=$!
fill_and_delete 128
catch_up deleted
echo "deleted 128 keys: destination has $(count "$to" job/)" >seen
fill_and_delete 129
wait "$mirror" || echo "deleted 129 keys: mirror exited with \"$(grep '^Error' mirror.log)\"" >>seen
etcdctl --endpoints "$from" make-mirror "$to" >mirror.log 2>&1 &
catch_up restarted
catch_up streaming
echo "restarted mirror is up to date: source has $(count "$from" job/), destination has $(count "$to" job/)" >>seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
deleted 128 keys: destination has 0
deleted 129 keys: mirror exited with "Error: etcdserver: too many operations in txn request"
restarted mirror is up to date: source has 0, destination has 129
SEEN
