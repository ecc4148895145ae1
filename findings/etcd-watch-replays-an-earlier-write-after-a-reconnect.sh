#!/usr/bin/env bash
# After a reconnect, a watch of etcd's Go client that began "now" receives a write from before the watch was created.
#
# Versions: etcd and etcdctl 3.4.16 (conda-forge). etcdctl uses the Go client.
# Expected: a watch without a start revision reports only later writes, with or without a reconnect.
# Happens: until its first event, the client remembers the revision in the header of the server's confirmation. That is the revision
#   of the last earlier write, and the client resumes at it instead of after it. If that write matches the watch, it arrives as new.
# Why it matters: a program that treats each event as a command, or waits for the next change of a key, acts on an old write, and
#   only after a failure of the server.
# Seen:
#   last earlier write matches: before, after
#   last earlier write is to another key: after
#   no reconnect: after
set -euo pipefail
dir=$(mktemp -d) && trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27379}
micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 >"$dir/install.log" 2>&1 || { cat "$dir/install.log"; exit 2; }
cd "$dir"
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=127.0.0.1:$port PATH=$dir/env/bin:$PATH

await() {
  for _ in $(seq 150); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done
  echo "timed out: $*" && exit 2
}
start() {
  etcd --data-dir data --listen-client-urls "http://127.0.0.1:$port" --advertise-client-urls "http://127.0.0.1:$port" \
    --listen-peer-urls "http://127.0.0.1:$((port + 1))" >>etcd.log 2>&1 &
  server=$!
  await etcdctl get x
}
has_watchers() { curl -s "127.0.0.1:$port/metrics" | grep -x "etcd_debugging_mvcc_watcher_total $1"; }
# Prints the values that a watch receives. It starts after a write to $2, and the server is restarted if $3 is "restart".
observe() { # KEY EARLIER_KEY [restart]
  etcdctl put "$2" before >/dev/null
  etcdctl watch "$1" >events 2>/dev/null &
  local watch=$!
  await has_watchers 1
  if [ "${3:-}" = restart ]; then
    # The client must have received the confirmation, which follows the server's count.
    sleep 1
    kill -9 "$server" && wait "$server" 2>/dev/null || true
    start
    await has_watchers 1
  fi
  etcdctl put "$1" after >/dev/null
  await grep after events
  kill "$watch"
  await has_watchers 0
  grep -x 'before\|after' events | paste -sd ' ' | sed 's/ /, /'
}

start
{
  printf 'last earlier write matches: ' && observe a a restart
  printf 'last earlier write is to another key: ' && observe b other restart
  printf 'no reconnect: ' && observe c c
} >seen
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
last earlier write matches: before, after
last earlier write is to another key: after
no reconnect: after
SEEN
