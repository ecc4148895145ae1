#!/usr/bin/env bash
# Orama: a search that omits vectors from its results also erases them from the stored documents.
#
# Versions: @orama/orama 3.1.18 (npm), Node.js 20.20.2.
# Expected: a search is read-only. The includeVectors option affects only the response to that search.
# Happens: the stored document's vector becomes null. The index still finds the document, but neither getByID() nor a later
#   search with includeVectors=true returns its vector.
# Why it matters: reading a document, changing its title and writing it back works until a vector search has returned it.
#   After that, the same update throws an error and the document is lost. Pass includeVectors=true in every vector search.
# Seen:
#   includeVectors=true, stored before the search: [1,0]
#   includeVectors=true, stored after the search: [1,0]
#   includeVectors=true, later search that asks for vectors: [1,0]
#   includeVectors=true, title after the update: "green apple"
#   includeVectors=false, stored before the search: [1,0]
#   includeVectors=false, stored after the search: null
#   includeVectors=false, later search that asks for vectors: null
#   includeVectors=false, update error: "Cannot read properties of null (reading 'length')"
#   includeVectors=false, title after the update: undefined
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --prefix . --ignore-scripts --no-audit @orama/orama@3.1.18 >install.log 2>&1 || { cat install.log; exit 2; }

cat >search.mjs <<'JS'
import { create, getByID, insert, search, update } from '@orama/orama';

for (const includeVectors of [true, false]) {
  const db = create({ schema: { title: 'string', embedding: 'vector[2]' } });
  insert(db, { id: 'a', title: 'apple', embedding: [1, 0] });
  const report = (label, value) => console.log(`includeVectors=${includeVectors}, ${label}: ${JSON.stringify(value)}`);
  const query = { mode: 'vector', vector: { property: 'embedding', value: [1, 0] } };

  report('stored before the search', getByID(db, 'a').embedding);
  search(db, { ...query, includeVectors });
  report('stored after the search', getByID(db, 'a').embedding);
  report('later search that asks for vectors', search(db, { ...query, includeVectors: true }).hits[0].document.embedding);
  try {
    update(db, 'a', { ...getByID(db, 'a'), title: 'green apple' });
  } catch (error) {
    report('update error', error.code ?? error.message);
  }
  report('title after the update', getByID(db, 'a')?.title);
}
JS
node search.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
includeVectors=true, stored before the search: [1,0]
includeVectors=true, stored after the search: [1,0]
includeVectors=true, later search that asks for vectors: [1,0]
includeVectors=true, title after the update: "green apple"
includeVectors=false, stored before the search: [1,0]
includeVectors=false, stored after the search: null
includeVectors=false, later search that asks for vectors: null
includeVectors=false, update error: "Cannot read properties of null (reading 'length')"
includeVectors=false, title after the update: undefined
SEEN
