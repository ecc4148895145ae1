#!/usr/bin/env bash
# fetch-event-source: if the connection drops in the middle of a server-sent event, the client resumes after that event.
#
# Versions: @microsoft/fetch-event-source 2.0.1 and, for comparison, undici 7.30.5 (npm), Node.js 20.
# Expected: under the HTML standard, the last event ID advances at the blank line that ends an event. After an interruption,
#   Last-Event-ID therefore names the last complete event, and the server sends the incomplete one again.
# Happens: the library stores the ID as soon as it has read the id line. It discards the incomplete event, but reconnects with
#   that event's ID, so the event is never delivered.
# Why it matters: a change feed that resumes by ID has a gap, and large events are the most likely to be interrupted.
#   A server can shrink the window to the final newline by writing the id line after the data.
# Seen:
#   undici, id before data: resumed after 1, received 1,2,3
#   fetch-event-source, id before data: resumed after 2, received 1,3
#   fetch-event-source, id after data: resumed after 1, received 1,2,3
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --prefix . --ignore-scripts --no-audit @microsoft/fetch-event-source@2.0.1 undici@7.30.5 >install.log 2>&1 ||
  { cat install.log; exit 2; }

cat >resume.mjs <<'JS'
import { once } from 'node:events';
import { createServer } from 'node:http';
import { fetchEventSource } from '@microsoft/fetch-event-source';
import { EventSource } from 'undici';

// The library is written for browsers and needs these two globals.
globalThis.window = globalThis;
globalThis.document = { addEventListener() {}, removeEventListener() {} };

// Serves events 1 to 3, and drops the first connection in the middle of the data of event 2.
async function run(label, format, subscribe) {
  let resumedAfter;
  const server = createServer((request, response) => {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    resumedAfter = request.headers['last-event-id'];
    if (resumedAfter === undefined) {
      response.write(format(1) + format(2).slice(0, format(2).indexOf('change')));
      setTimeout(() => response.socket.destroy(), 300);
    } else {
      for (let id = Number(resumedAfter) + 1; id <= 3; id++) response.write(format(id));
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');

  const received = [];
  await new Promise(done => subscribe(`http://127.0.0.1:${server.address().port}/`, message => {
    received.push(JSON.parse(message.data).change);
    if (received.includes(3)) done();
  }));
  console.log(`${label}: resumed after ${resumedAfter}, received ${received}`);
}

const idFirst = id => `id: ${id}\ndata: {"change":${id}}\n\n`;
const idLast = id => `data: {"change":${id}}\nid: ${id}\n\n`;
await run('undici, id before data', idFirst, (url, onmessage) => (new EventSource(url).onmessage = onmessage));
await run('fetch-event-source, id before data', idFirst, (url, onmessage) => fetchEventSource(url, { onmessage }));
await run('fetch-event-source, id after data', idLast, (url, onmessage) => fetchEventSource(url, { onmessage }));
process.exit(0);
JS
timeout 60 node --no-warnings resume.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
undici, id before data: resumed after 1, received 1,2,3
fetch-event-source, id before data: resumed after 2, received 1,3
fetch-event-source, id after data: resumed after 1, received 1,2,3
SEEN
