#!/usr/bin/env bash
# LlamaIndex.TS: reverting a document to its earlier text removes it from the vector store.
#
# Versions: llamaindex 0.12.1 with @llamaindex/core 0.6.22 (npm), Node.js 20.20.2.
# Expected: the ingestion cache avoids repeated work without changing what is stored.
# Happens: the upsert deletes the current chunks, then finds the earlier ones in the pipeline's cache. Deserialization drops
#   their embeddings, and the pipeline silently omits chunks without an embedding. A retry does nothing, because the document
#   store has already recorded the document's hash.
# Why it matters: with a long-lived pipeline, undoing an edit makes a document unsearchable although every run succeeds.
#   Setting disableCache avoids this.
# Seen:
#   cache on, create: chunks=1 embedded=1 hits=1
#   cache on, edit: chunks=1 embedded=1 hits=1
#   cache on, revert: chunks=1 embedded=0 hits=0
#   cache on, retry: chunks=0 embedded=0 hits=0
#   cache off, create: chunks=1 embedded=1 hits=1
#   cache off, edit: chunks=1 embedded=1 hits=1
#   cache off, revert: chunks=1 embedded=1 hits=1
#   cache off, retry: chunks=0 embedded=0 hits=1
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --prefix . --ignore-scripts --no-audit llamaindex@0.12.1 >install.log 2>&1 || { cat install.log; exit 2; }

cat >ingest.mjs <<'JS'
import { BaseEmbedding, Document, IngestionPipeline, SentenceSplitter, Settings, SimpleDocumentStore, SimpleVectorStore } from 'llamaindex';

class ConstantEmbedding extends BaseEmbedding {
  async getTextEmbedding() { return [1, 0]; }
}
Settings.embedModel = new ConstantEmbedding();

for (const disableCache of [false, true]) {
  const vectorStore = new SimpleVectorStore();
  const pipeline = new IngestionPipeline({
    transformations: [new SentenceSplitter(), Settings.embedModel],
    docStore: new SimpleDocumentStore(), docStoreStrategy: 'upserts', vectorStore, disableCache,
  });
  for (const [step, hour] of [['create', 9], ['edit', 10], ['revert', 9], ['retry', 9]]) {
    const nodes = await pipeline.run({ documents: [new Document({ id_: 'hours', text: `We open at ${hour}.` })] });
    const embedded = nodes.filter(node => node.embedding).length;
    const { ids } = await vectorStore.query({ queryEmbedding: [1, 0], similarityTopK: 5, mode: 'default' });
    console.log(`cache ${disableCache ? 'off' : 'on'}, ${step}: chunks=${nodes.length} embedded=${embedded} hits=${ids.length}`);
  }
}
JS
node ingest.mjs | tee seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
cache on, create: chunks=1 embedded=1 hits=1
cache on, edit: chunks=1 embedded=1 hits=1
cache on, revert: chunks=1 embedded=0 hits=0
cache on, retry: chunks=0 embedded=0 hits=0
cache off, create: chunks=1 embedded=1 hits=1
cache off, edit: chunks=1 embedded=1 hits=1
cache off, revert: chunks=1 embedded=1 hits=1
cache off, retry: chunks=0 embedded=0 hits=1
SEEN
