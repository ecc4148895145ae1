#!/usr/bin/env bash
# LanceDB: one write through a handle of a dropped table makes the new table of that name unreadable.
#
# Versions: @lancedb/lancedb 0.42.1 (npm), Node.js 26, Linux on x86-64.
# Expected: after a table is dropped and recreated, a write through an old handle fails or is added to the new table.
#   The documentation of readConsistencyInterval says that the option affects only reads, and that writes are always consistent.
# Happens: the write succeeds. Unless the new table already has more versions than the old one, its latest version now lists
#   the dropped table's deleted files instead of its own. A new connection counts the old rows and cannot scan the table.
#   Restoring the last version from before the write repairs it. With readConsistencyInterval set to 0, the write is correct.
# Why it matters: dropping and recreating a table is a common way to change its embedding model or schema. The rebuilt table
#   usually has few versions, so a writer that kept its handle breaks it for all readers without receiving an error.
# Seen:
#   default, new table at version 1: count=3 scan=file not found; after restore: count=1 scan=new1
#   default, new table at version 3: count=4 scan=new1,new2,new3,late
#   interval 0, new table at version 1: count=2 scan=new1,late
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --prefix . --ignore-scripts --no-audit --omit=optional apache-arrow@18.1.0 \
  @lancedb/lancedb@0.42.1 @lancedb/lancedb-linux-x64-gnu@0.42.1 >install.log 2>&1 || { cat install.log; exit 2; }

cat >recreate.mjs <<'JS'
import { connect } from '@lancedb/lancedb';

async function create(db, prefix, versions) {
  const table = await db.createTable('notes', [{ id: `${prefix}1` }]);
  for (let i = 2; i <= versions; i++) await table.add([{ id: prefix + i }]);
  return table;
}

async function describe(table) {
  const scan = await table.query().toArray().then(rows => rows.map(row => row.id).join(), error => {
    if (/Not found: .*notes\.lance\/data\//.test(error.message)) return 'file not found';
    throw error;
  });
  return `count=${await table.countRows()} scan=${scan}`;
}

for (const [label, options, versions] of [['default', {}, 1], ['default', {}, 3], ['interval 0', { readConsistencyInterval: 0 }, 1]]) {
  const path = `${label.replace(' ', '-')}-${versions}`;
  const db = await connect(path, options);
  const oldHandle = await create(db, 'old', 2);
  await db.dropTable('notes');
  await create(db, 'new', versions);
  await oldHandle.add([{ id: 'late' }]);

  const reader = await (await connect(path)).openTable('notes');
  let result = await describe(reader);
  if (result.endsWith('not found')) {
    await reader.checkout(versions);
    await reader.restore();
    result += `; after restore: ${await describe(reader)}`;
  }
  console.log(`${label}, new table at version ${versions}: ${result}`);
}
JS
node recreate.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
default, new table at version 1: count=3 scan=file not found; after restore: count=1 scan=new1
default, new table at version 3: count=4 scan=new1,new2,new3,late
interval 0, new table at version 1: count=2 scan=new1,late
SEEN
