#!/usr/bin/env bash
# NATS KV for JavaScript: purging old delete markers also erases the current value of a key that was deleted and recreated.
#
# Versions: @nats-io/kv and @nats-io/transport-node 3.4.0 (npm), nats-server 2.9.10 (Debian 12), Node.js 20.
# Expected: purgeDeletes() removes only keys that are currently deleted. It is a method of the exported Bucket class, which
#   Kvm.create() returns, although the KV interface does not list it.
# Happens: it scans the bucket's whole history instead of each key's latest entry. For any delete marker older than the
#   threshold, it purges every revision of that key, including later puts. A bucket with a history of 1 is not affected.
# Why it matters: routine cleanup destroys acknowledged writes and reports success. No delete marker is written, so an open
#   watch is not notified and its cache keeps a value that the bucket no longer has.
# Seen:
#   history 1: before the purge "new", after it "new", watch received [PUT, DEL, PUT]
#   history 5: before the purge "new", after it missing, watch received [PUT, DEL, PUT]
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27485}
cd "$dir"
{
  apt-get download nats-server=2.9.10-1+b3 && dpkg -x nats-server_*.deb nats &&
    npm install --prefix . --ignore-scripts --no-audit @nats-io/kv@3.4.0 @nats-io/transport-node@3.4.0
} >install.log 2>&1 || { cat install.log; exit 2; }

nats/usr/sbin/nats-server --addr 127.0.0.1 --port "$port" --jetstream --store_dir data >server.log 2>&1 &
server=$!
for _ in $(seq 60); do grep -q 'Server is ready' server.log && break; sleep 0.5; done

cat >purge.mjs <<'JS'
import { setTimeout as sleep } from 'node:timers/promises';
import { Kvm } from '@nats-io/kv';
import { connect } from '@nats-io/transport-node';

const connection = await connect({ servers: `127.0.0.1:${process.argv[2]}` });
for (const history of [1, 5]) {
  const bucket = await new Kvm(connection).create(`history${history}`, { history });
  const read = async () => JSON.stringify((await bucket.get('setting'))?.string()) ?? 'missing';
  const watch = await bucket.watch();
  const events = [];
  (async () => {
    for await (const entry of watch) events.push(entry.operation);
  })();

  await bucket.put('setting', 'old');
  await sleep(200);
  await bucket.delete('setting');
  await sleep(1200);
  await bucket.put('setting', 'new');
  const before = await read();
  await bucket.purgeDeletes(1000); // Purges markers that are older than one second.
  await sleep(500);
  console.log(`history ${history}: before the purge ${before}, after it ${await read()}, watch received [${events.join(', ')}]`);
}
process.exit(0);
JS
node purge.mjs "$port" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
history 1: before the purge "new", after it "new", watch received [PUT, DEL, PUT]
history 5: before the purge "new", after it missing, watch received [PUT, DEL, PUT]
SEEN
