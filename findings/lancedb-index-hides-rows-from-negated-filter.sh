#!/usr/bin/env bash
# LanceDB: after a Boolean field is indexed, NOT (field IS TRUE) no longer matches rows in which the field is null.
#
# Versions: @lancedb/lancedb 0.40.0 (npm), Node.js 22.22.3 (conda-forge), Linux on x86-64.
# Expected: an index does not change a filter's result. IS TRUE is never null, so a filter and its negation cover all rows.
# Happens: with a B-tree or bitmap index, a row with a null value matches neither the filter nor its negation. Identical rows
#   that were added after the index was built still match, until optimize() adds them to the index.
# Why it matters: NOT (meta.archived IS TRUE) is a way to include documents that lack the flag. They disappear from results
#   when someone adds an index, and recent ones disappear later, during routine maintenance.
# Seen:
#   btree, before indexing: false, null
#   btree, after indexing: false
#   btree, after adding rows: false, new null
#   btree, after optimize: false
#   bitmap, before indexing: false, null
#   bitmap, after indexing: false
#   bitmap, after adding rows: false, new null
#   bitmap, after optimize: false
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
export PATH=$dir/env/bin:$PATH
{
  micromamba create -y -q -p "$dir/env" -c conda-forge nodejs=22.22.3 &&
    npm install --prefix . --ignore-scripts --no-audit --omit=optional \
      @lancedb/lancedb@0.40.0 @lancedb/lancedb-linux-x64-gnu@0.40.0 apache-arrow@18.1.0
} >install.log 2>&1 || { cat install.log; exit 2; }

cat >filter.mjs <<'JS'
import { connect, Index } from '@lancedb/lancedb';
import { Bool, Field, Schema, Struct, Utf8 } from 'apache-arrow';

const db = await connect('data');
const meta = new Struct([new Field('archived', new Bool(), true)]);
const schema = new Schema([new Field('name', new Utf8()), new Field('meta', meta)]);
const row = (name, archived) => ({ name, meta: { archived } });

for (const type of ['btree', 'bitmap']) {
  const table = await db.createTable(type, [row('true', true), row('false', false), row('null', null)], { schema });
  const show = async step => {
    const rows = await table.query().where('NOT (meta.archived IS TRUE)').toArray();
    console.log(`${type}, ${step}: ${rows.map(match => match.name).sort().join(', ')}`);
  };
  await show('before indexing');
  await table.createIndex('meta.archived', { config: Index[type]() });
  await show('after indexing');
  await table.add([row('new true', true), row('new null', null)]);
  await show('after adding rows');
  await table.optimize();
  await show('after optimize');
}
JS
node filter.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
btree, before indexing: false, null
btree, after indexing: false
btree, after adding rows: false, new null
btree, after optimize: false
bitmap, before indexing: false, null
bitmap, after indexing: false
bitmap, after adding rows: false, new null
bitmap, after optimize: false
SEEN
