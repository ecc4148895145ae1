#!/usr/bin/env bash
# LanceDB: the same update of two columns gives different results on identical tables.
#
# Versions: @lancedb/lancedb 0.40.0 (npm), Node.js 22.22.3 (conda-forge), Linux on x86-64.
# Expected: every assignment reads the row as it was before the update, as in standard SQL, or the assignments at least run
#   in a fixed order, as in MySQL.
# Happens: an assignment sees the results of the assignments that ran before it, and their order changes from call to call.
#   The script runs each update on 40 new tables and prints the distinct results.
# Why it matters: "increment the version and keep the previous one" works only some of the time, so it can pass a test.
#   Swapping two columns always loses one of the values, and which one is unpredictable. Every update reports success.
# Seen:
#   from a=1 b=2, set a = a + 10, b = a: a=11 b=1 or a=11 b=11
#   from a=1 b=2, set a = b, b = a: a=1 b=1 or a=2 b=2
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
export PATH=$dir/env/bin:$PATH
{
  micromamba create -y -q -p "$dir/env" -c conda-forge nodejs=22.22.3 &&
    npm install --prefix . --ignore-scripts --no-audit --omit=optional \
      @lancedb/lancedb@0.40.0 @lancedb/lancedb-linux-x64-gnu@0.40.0 apache-arrow@18.1.0
} >install.log 2>&1 || { cat install.log; exit 2; }

cat >update.mjs <<'JS'
import { connect } from '@lancedb/lancedb';

const db = await connect('data');
let tables = 0;
for (const valuesSql of [{ a: 'a + 10', b: 'a' }, { a: 'b', b: 'a' }]) {
  const results = new Set();
  for (let i = 0; i < 40; i++) {
    const table = await db.createTable(`table${tables++}`, [{ a: 1, b: 2 }]);
    await table.update({ valuesSql });
    const [row] = await table.query().toArray();
    results.add(`a=${row.a} b=${row.b}`);
  }
  console.log(`from a=1 b=2, set a = ${valuesSql.a}, b = ${valuesSql.b}: ${[...results].sort().join(' or ')}`);
}
JS
node update.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
from a=1 b=2, set a = a + 10, b = a: a=11 b=1 or a=11 b=11
from a=1 b=2, set a = b, b = a: a=1 b=1 or a=2 b=2
SEEN
