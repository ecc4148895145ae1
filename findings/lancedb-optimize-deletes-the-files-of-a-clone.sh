#!/usr/bin/env bash
# LanceDB: optimizing a table deletes data files that its clone still uses.
#
# Versions: @lancedb/lancedb 0.42.1 (npm), Node.js 26, Linux on x86-64.
# Expected: a clone survives routine maintenance of its source. The documentation of cloneTable says that the tables share
#   files at first and can then evolve independently.
# Happens: optimize() compacts the source and removes the files of its old versions, regardless of clones. The clone still
#   reports its row count, but cannot be scanned. A tag on the cloned version protects the files. A deep clone is not available.
# Why it matters: a clone that is kept as a rollback copy before a migration works until the source's old versions expire, and
#   a check of its row count does not detect the loss. The script sets cleanupOlderThan so that they expire immediately.
# Seen:
#   no tag, before optimize: clone count=2 scan=a,b
#   no tag, after optimize: source count=2 scan=a,b; clone count=2 scan=file not found
#   tag, before optimize: clone count=2 scan=a,b
#   tag, after optimize: source count=2 scan=a,b; clone count=2 scan=a,b
#   deep clone: not supported: Deep clone is not yet implemented
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --prefix . --ignore-scripts --no-audit --omit=optional apache-arrow@18.1.0 \
  @lancedb/lancedb@0.42.1 @lancedb/lancedb-linux-x64-gnu@0.42.1 >install.log 2>&1 || { cat install.log; exit 2; }

cat >clone.mjs <<'JS'
import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { connect } from '@lancedb/lancedb';

for (const tagged of [false, true]) {
  const label = tagged ? 'tag' : 'no tag';
  const path = resolve(`tagged-${tagged}`);
  const read = async name => {
    const table = await (await connect(path)).openTable(name);
    const ids = await table.query().toArray().then(rows => rows.map(row => row.id))
      .catch(error => /Not found: .*source\.lance\/data\//.test(error.message) ? 'file not found' : Promise.reject(error));
    return `${name} count=${await table.countRows()} scan=${ids}`;
  };
  const db = await connect(path);
  const source = await db.createTable('source', [{ id: 'a' }]);
  await source.add([{ id: 'b' }]);
  if (tagged) await (await source.tags()).create('cloned', await source.version());
  await db.cloneTable('clone', `${path}/source.lance`);
  console.log(`${label}, before optimize: ${await read('clone')}`);

  // The first call compacts the table, and the second removes the versions that preceded the compaction.
  await source.optimize();
  await setTimeout(100);
  await source.optimize({ cleanupOlderThan: new Date() });
  console.log(`${label}, after optimize: ${await read('source')}; ${await read('clone')}`);
  if (tagged) {
    await db.cloneTable('deep', `${path}/source.lance`, { isShallow: false })
      .catch(error => console.log(`deep clone: ${error.message.replace('LanceDBError: ', '')}`));
  }
}
JS
node clone.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
no tag, before optimize: clone count=2 scan=a,b
no tag, after optimize: source count=2 scan=a,b; clone count=2 scan=file not found
tag, before optimize: clone count=2 scan=a,b
tag, after optimize: source count=2 scan=a,b; clone count=2 scan=a,b
deep clone: not supported: Deep clone is not yet implemented
SEEN
