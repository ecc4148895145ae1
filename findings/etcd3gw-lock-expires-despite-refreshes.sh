#!/usr/bin/env bash
# etcd3gw: after a failed acquire() on a held lock, refresh() keeps reporting success while the lock expires.
#
# Versions: python3-etcd3gw 2.0.0-2 and etcd 3.4.23 (Debian 12).
# Expected: an acquire() that returns False changes nothing, and a refresh() that returns the full TTL has extended the lock.
# Happens: every acquire() stores a new lease in the Lock object before it tries to create the key. If the object already
#   holds the lock, the key keeps the first lease, and refresh() renews the second one, which has no keys.
# Why it matters: when threads share a Lock object as they would a threading.Lock, one thread's failed attempt makes the
#   holder lose the lock one TTL later, without an error. Use a separate Lock object for each attempt.
# Seen:
#   acquire returned [True]; refresh returned {3}; another client acquired the lock: False
#   acquire returned [True, False]; refresh returned {3}; another client acquired the lock: True
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27503}
cd "$dir"
packages=(etcd-server=3.4.23-4+b4 python3-etcd3gw=2.0.0-2)
mapfile -t missing < <(apt-get -s --no-install-recommends install "${packages[@]}" | awk '/^Inst/ {print $2}')
apt-get download "${packages[@]}" "${missing[@]}" >install.log 2>&1 || { cat install.log; exit 2; }
for package in *.deb; do dpkg -x "$package" .; done
export PYTHONPATH=$dir/usr/lib/python3/dist-packages

url=http://127.0.0.1:$port
usr/bin/etcd --listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do curl -fs "$url/health" >/dev/null && break; sleep 0.5; done

cat >locks.py <<'PY'
import sys, time
from etcd3gw.client import Etcd3Client

holder, other = (Etcd3Client("127.0.0.1", sys.argv[1], api_path="/v3/") for _ in range(2))
for attempts in (1, 2):
    lock = holder.lock(f"job-{attempts}", ttl=3)
    results = [lock.acquire() for _ in range(attempts)]
    ttls = set()
    for _ in range(10):
        time.sleep(0.5)
        ttls.add(lock.refresh())
    acquired = other.lock(lock.name).acquire()
    print(f"acquire returned {results}; refresh returned {ttls}; another client acquired the lock: {acquired}")
PY
/usr/bin/python3 locks.py "$port" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
acquire returned [True]; refresh returned {3}; another client acquired the lock: False
acquire returned [True, False]; refresh returned {3}; another client acquired the lock: True
SEEN
