#!/usr/bin/env bash
# etcd3gw: get_all() omits every key that starts with a slash or a digit.
#
# Versions: python3-etcd3gw 2.0.0-2 and etcd 3.4.23 (Debian 12).
# Expected: get_all() returns all keys in the store.
# Happens: the start of the range, a zero byte, is converted to Base64 twice. The range therefore starts at the key "AA==".
# Why it matters: etcd keys conventionally start with a slash, as etcd3gw's own locks do. An export that uses get_all() passes
#   a test with keys such as "name", and omits the real data without an error. Use get() with an explicit range instead.
# Seen:
#   get with an explicit range: /config/port /locks/job 42 A1 AB name
#   get_all: AB name
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27505}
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

cat >export.py <<'PY'
import sys
from etcd3gw.client import Etcd3Client

def show(label, entries):
    print(label, *(metadata["key"].decode() for _, metadata in entries))

client = Etcd3Client("127.0.0.1", sys.argv[1], api_path="/v3/")
for key in ("/config/port", "42", "A1", "AB", "name"):
    client.put(key, "value")
client.lock("job").acquire()
show("get with an explicit range:", client.get(b"\0", range_end="AA==", metadata=True))
show("get_all:", client.get_all())
PY
/usr/bin/python3 export.py "$port" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
get with an explicit range: /config/port /locks/job 42 A1 AB name
get_all: AB name
SEEN
