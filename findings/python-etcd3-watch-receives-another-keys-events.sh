#!/usr/bin/env bash
# python-etcd3: after the creation of one watch times out, the next watch can receive that watch's events instead of its own.
#
# Versions: python3-etcd3 0.12.0-2 and etcd 3.4.23 (Debian 12).
# Expected: a watch that was created without an error delivers the changes of its own key.
# Happens: all watches share one stream, and the client assigns each confirmation to the call that is currently waiting. If
#   the server is briefly slow, the late confirmation of the timed-out watch goes to the next call. The client then cancels
#   the correct watch, because no call is waiting for its confirmation.
# Why it matters: a callback applies the values of an unrelated key and misses its own, although the server has recovered.
#   Create a new client after WatchTimedOut.
# Seen:
#   responsive server: the watch of size received ['size=large']
#   the watch of color timed out
#   server paused for 3 s: the watch of size received ['color=red']
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27501}
cd "$dir"
packages=(etcd-server=3.4.23-4+b4 python3-etcd3=0.12.0-2)
mapfile -t missing < <(apt-get -s --no-install-recommends install "${packages[@]}" | awk '/^Inst/ {print $2}')
apt-get download "${packages[@]}" "${missing[@]}" >install.log 2>&1 || { cat install.log; exit 2; }
for package in *.deb; do dpkg -x "$package" .; done
export PYTHONPATH=$dir/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$dir/usr/lib/$(uname -m)-linux-gnu

url=http://127.0.0.1:$port
usr/bin/etcd --listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do curl -fs "$url/health" >/dev/null && break; sleep 0.5; done

cat >watches.py <<'PY'
import os, signal, sys, threading, time
import etcd3

port, server = map(int, sys.argv[1:])
for pause in (False, True):
    client = etcd3.client("127.0.0.1", port, timeout=2)
    client.get("ready")
    if pause:
        threading.Timer(3, os.kill, (server, signal.SIGCONT)).start()
        os.kill(server, signal.SIGSTOP)
        time.sleep(0.1)
    try:
        client.add_watch_callback("color", lambda response: None)
    except etcd3.exceptions.WatchTimedOut:
        print("the watch of color timed out")
    events = []
    client.add_watch_callback("size", lambda response, events=events: events.extend(response.events))
    time.sleep(0.5)
    client.put("size", "large")
    client.put("color", "red")
    time.sleep(1)
    received = [(event.key + b"=" + event.value).decode() for event in events]
    print("server paused for 3 s:" if pause else "responsive server:", "the watch of size received", received)
PY
/usr/bin/python3 watches.py "$port" "$server" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
responsive server: the watch of size received ['size=large']
the watch of color timed out
server paused for 3 s: the watch of size received ['color=red']
SEEN
