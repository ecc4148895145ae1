#!/usr/bin/env bash
# etcd3 for Node.js: when two candidates enter an election together, an observer reports the loser as the leader.
#
# Versions: etcd3 1.1.2 (npm), etcd 3.4.16 (conda-forge), Node.js 20.
# Expected: an election observer reports the candidate whose campaign won, as Election.leader() does.
# Happens: an observer of an empty election waits for a watch response and takes its last put as the leader, although the
#   first put wins. etcd batches puts while a new watch catches up, so two campaigns that start just after the observer often
#   arrive in one response. The observer then watches only the loser's key and does not correct itself.
# Why it matters: when a service's instances start together, an observer can keep routing work to a standby instance.
#   The result depends on timing, so the script tries up to 20 elections.
# Seen:
#   elected: first
#   Election.leader(): first
#   observer: second
#   observer after the leader proclaimed a new value: second
#   Election.leader() after the leader proclaimed a new value: first-updated
set -euo pipefail
dir=$(mktemp -d) && trap 'kill "${server:-}" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
port=${PORT:-27483}
cd "$dir"
{
  micromamba create -y -q -p "$dir/env" -c conda-forge etcd=3.4.16 &&
    npm install --prefix . --ignore-scripts --no-audit etcd3@1.1.2
} >install.log 2>&1 || { cat install.log; exit 2; }

env/bin/etcd --data-dir data --listen-client-urls "http://127.0.0.1:$port" \
  --advertise-client-urls "http://127.0.0.1:$port" --listen-peer-urls "http://127.0.0.1:$((port + 1))" >server.log 2>&1 &
server=$!
for _ in $(seq 60); do env/bin/etcdctl --endpoints "127.0.0.1:$port" get ready >/dev/null 2>&1 && break; sleep 0.5; done

cat >observe.mjs <<'JS'
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const clients = [1, 2, 3].map(() => new Etcd3({ hosts: `127.0.0.1:${process.argv[2]}` }));
await Promise.all(clients.map(client => client.get('ready')));

for (let attempt = 0; attempt < 20; attempt++) {
  const [election, first, second] = clients.map(client => client.election(`worker-${attempt}`));
  const observer = await election.observe();
  const elected = [];
  const winner = await first.campaign('first').on('elected', () => elected.push('first')).wait();
  second.campaign('second').on('elected', () => elected.push('second'));
  await sleep(500);
  if (observer.leader() !== 'second') continue;

  console.log(`elected: ${elected}`);
  console.log(`Election.leader(): ${await election.leader()}`);
  console.log(`observer: ${observer.leader()}`);
  await winner.proclaim('first-updated');
  await sleep(1000);
  console.log(`observer after the leader proclaimed a new value: ${observer.leader()}`);
  console.log(`Election.leader() after the leader proclaimed a new value: ${await election.leader()}`);
  break;
}
process.exit(0);
JS
node observe.mjs "$port" | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
elected: first
Election.leader(): first
observer: second
observer after the leader proclaimed a new value: second
Election.leader() after the leader proclaimed a new value: first-updated
SEEN
