#!/usr/bin/env bash
# LanceDB for Node.js: a row with a null Boolean is accepted in a batch with other rows, but rejected on its own.
#
# Versions: @lancedb/lancedb 0.40.0 and apache-arrow 18.1.0 (npm), Node.js 22.22.3 (conda-forge), Linux on x86-64.
# Expected: a nullable column accepts null regardless of its type and of the other rows in the batch.
# Happens: the client passes rows to its Rust core in the Arrow IPC format. If every value of a Boolean column is null, Arrow
#   for JavaScript writes an empty values buffer, and Arrow for Rust rejects the batch. Integer columns are not affected.
# Why it matters: an import fails or succeeds depending on where its batches are split, and a single insert cannot leave an
#   optional flag null. The error mentions a bitmap and a buffer, but not the column.
# Seen:
#   Int32, [value, null]: added
#   Int32, [null]: added
#   Bool, [value, null]: added
#   Bool, [null]: Failed to read record batch from IPC file: Invalid argument error: Need at least 1 bytes for bitmap in buffers[0] in array of type Boolean, but got 0
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
export PATH=$dir/env/bin:$PATH
{
  micromamba create -y -q -p "$dir/env" -c conda-forge nodejs=22.22.3 &&
    npm install --prefix . --ignore-scripts --no-audit --omit=optional \
      @lancedb/lancedb@0.40.0 @lancedb/lancedb-linux-x64-gnu@0.40.0 apache-arrow@18.1.0
} >install.log 2>&1 || { cat install.log; exit 2; }

cat >add.mjs <<'JS'
import { connect } from '@lancedb/lancedb';
import { Bool, Field, Int32, Schema, Utf8 } from 'apache-arrow';

const db = await connect('data');
for (const [type, value] of [[new Int32(), 1], [new Bool(), true]]) {
  const schema = new Schema([new Field('name', new Utf8()), new Field('flag', type, true)]);
  const table = await db.createEmptyTable(String(type), schema);
  const add = rows => table.add(rows).then(() => 'added', error => error.message);
  console.log(`${type}, [value, null]: ${await add([{ name: 'a', flag: value }, { name: 'b', flag: null }])}`);
  console.log(`${type}, [null]: ${await add([{ name: 'c', flag: null }])}`);
}
JS
node add.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
Int32, [value, null]: added
Int32, [null]: added
Bool, [value, null]: added
Bool, [null]: Failed to read record batch from IPC file: Invalid argument error: Need at least 1 bytes for bitmap in buffers[0] in array of type Boolean, but got 0
SEEN
