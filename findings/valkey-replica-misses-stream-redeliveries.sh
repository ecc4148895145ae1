#!/usr/bin/env bash
# Valkey: when a consumer reads its pending stream entries again, the replica is not told, although WAIT says it has everything.
#
# Versions: valkey-server 9.1.0 (conda-forge).
# Expected: the state of a consumer group is replicated. After WAIT and an orderly FAILOVER it is what it was before.
# Happens: XREADGROUP with the id 0, the way in which a restarted consumer takes up its work, raises an entry's delivery count
#   and sets its idle time to zero on the primary only. The same done by XCLAIM reaches the replica. After the fail-over the
#   entry that was delivered five times has been delivered once, and looks idle since that first time.
# Why it matters: the count is how one finds a message that fails again and again; it starts anew. The idle time is what keeps
#   others from taking an entry that is being worked on; XAUTOCLAIM now hands it to a second consumer at once.
# Seen:
#   replicas that have everything, says WAIT: 1
#   deliveries on the primary: reread 5, claimed 5
#   entries that another consumer can take, idle for 8 s: reread 0, claimed 0
#   after FAILOVER the replica is: master
#   deliveries there: reread 1, claimed 5
#   entries that another consumer can take, idle for 8 s: reread 1, claimed 0
set -euo pipefail
servers=()
dir=$(mktemp -d) && trap 'kill "${servers[@]}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-23140}
cd "$dir"
micromamba create -y -q -p "$dir/env" -c conda-forge valkey-server=9.1.0 >install.log 2>&1 || { cat install.log; exit 2; }

cli() { env/bin/valkey-cli -p $((port + $1)) "${@:2}"; }
start() {
  env/bin/valkey-server --port $((port + $1)) --bind 127.0.0.1 --save '' --dbfilename "$1.rdb" --repl-diskless-sync-delay 0 \
    "${@:2}" >"$1.log" 2>&1 &
  servers+=($!)
}
start 0
start 1 --replicaof 127.0.0.1 "$port"
for _ in $(seq 60); do [[ $(cli 0 info replication 2>&1 | grep -c state=online) == 1 ]] && break; sleep 0.5; done

for stream in reread claimed; do
  cli 0 xgroup create $stream workers 0 mkstream
  cli 0 xadd $stream 1-0 job one
  cli 0 xreadgroup group workers first streams $stream '>'
done >/dev/null
sleep 9
acknowledged=$({
  for _ in 1 2 3 4; do
    echo 'xreadgroup group workers first streams reread 0'
    echo 'xclaim claimed workers first 0 1-0'
  done
  echo 'wait 1 5000'
} | cli 0 | tail -n 1)

deliveries() { cli "$1" xpending "$2" workers - + 1 | tail -n 1; }
taken() { cli "$1" xautoclaim "$2" workers second 8000 0 justid | grep -cx 1-0 || true; }
{
  echo "replicas that have everything, says WAIT: $acknowledged"
  echo "deliveries on the primary: reread $(deliveries 0 reread), claimed $(deliveries 0 claimed)"
  echo "entries that another consumer can take, idle for 8 s: reread $(taken 0 reread), claimed $(taken 0 claimed)"
  cli 0 failover >/dev/null
  for _ in $(seq 50); do [[ $(cli 1 role | sed -n 1p) == master ]] && break; sleep 0.1; done
  echo "after FAILOVER the replica is: $(cli 1 role | sed -n 1p)"
  echo "deliveries there: reread $(deliveries 1 reread), claimed $(deliveries 1 claimed)"
  echo "entries that another consumer can take, idle for 8 s: reread $(taken 1 reread), claimed $(taken 1 claimed)"
} | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
replicas that have everything, says WAIT: 1
deliveries on the primary: reread 5, claimed 5
entries that another consumer can take, idle for 8 s: reread 0, claimed 0
after FAILOVER the replica is: master
deliveries there: reread 1, claimed 5
entries that another consumer can take, idle for 8 s: reread 1, claimed 0
SEEN
