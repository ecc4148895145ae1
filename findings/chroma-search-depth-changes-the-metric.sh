#!/usr/bin/env bash
# Chroma: setting ef_search on a new collection discards the distance metric that its metadata selects.
#
# Versions: chromadb 3.5.0 with chromadb-js-bindings-linux-x64-gnu 1.3.4 (npm), Node.js 26, Linux on x86-64.
# Expected: the metadata key hnsw:space selects the metric unless the configuration names another one, and ef_search only
#   trades speed for recall.
# Happens: with ef_search set to its default of 100, the metadata still selects the metric. With 50 or 200, the collection uses
#   L2 distance. Its metadata continues to report the inner product, and the client raises no error.
# Why it matters: code that selects the metric with the older metadata key and adds one tuning option for its next collection
#   gets another ranking. Set configuration.hnsw.space as well, and read the metric from the configuration.
# Seen:
#   {}: metadata=ip configuration=ip nearest=long
#   {"hnsw":{"ef_search":100}}: metadata=ip configuration=ip nearest=long
#   {"hnsw":{"ef_search":50}}: metadata=ip configuration=l2 nearest=short
#   {"hnsw":{"ef_search":200}}: metadata=ip configuration=l2 nearest=short
#   {"hnsw":{"ef_search":200,"space":"ip"}}: metadata=ip configuration=ip nearest=long
set -euo pipefail
dir=$(mktemp -d) server=
trap '[ -z "$server" ] || kill -KILL "$server" || true; rm -rf "$dir"' EXIT
cd "$dir"
{
  npm install --prefix . --ignore-scripts --no-audit --omit=optional chromadb@3.5.0 chromadb-js-bindings-linux-x64-gnu@1.3.4 &&
    micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge sysroot_linux-64=2.39 libgcc libstdcxx
} >install.log 2>&1 || { cat install.log; exit 2; }

# The server requires a recent glibc, so it runs with the one from conda-forge.
glibc=$dir/env/x86_64-conda-linux-gnu/sysroot/lib64
port=$(node -e "const s = net.createServer().listen(0, '127.0.0.1', () => { console.log(String(s.address().port)); s.close(); })")
"$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:$dir/env/lib" "$(node -p process.execPath)" \
  node_modules/chromadb/dist/cli.mjs run --path data --host 127.0.0.1 --port "$port" >server.log 2>&1 &
server=$!
disown

cat >metric.mjs <<'JS'
import { setTimeout } from 'node:timers/promises';
import { ChromaClient } from 'chromadb';

const client = new ChromaClient({ host: '127.0.0.1', port: Number(process.argv[2]) });
for (let i = 0; i < 100 && !await client.heartbeat().catch(() => false); i++) await setTimeout(200);

const settings = [{ ef_search: 100 }, { ef_search: 50 }, { ef_search: 200 }, { ef_search: 200, space: 'ip' }];
for (const [i, configuration] of [{}, ...settings.map(hnsw => ({ hnsw }))].entries()) {
  const name = `notes-${i}`;
  await client.createCollection({ name, configuration, metadata: { 'hnsw:space': 'ip' }, embeddingFunction: null });
  const collection = await client.getOrCreateCollection({ name, embeddingFunction: null });
  await collection.add({ ids: ['short', 'long'], embeddings: [[1, 0], [5, 5]] });
  const { ids } = await collection.query({ queryEmbeddings: [[1, 0]], nResults: 1 });
  console.log(`${JSON.stringify(configuration)}: metadata=${collection.metadata['hnsw:space']}`,
    `configuration=${collection.configuration.hnsw.space} nearest=${ids[0][0]}`);
}
JS
node metric.mjs "$port" | tee seen || { cat server.log; exit 1; }
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
{}: metadata=ip configuration=ip nearest=long
{"hnsw":{"ef_search":100}}: metadata=ip configuration=ip nearest=long
{"hnsw":{"ef_search":50}}: metadata=ip configuration=l2 nearest=short
{"hnsw":{"ef_search":200}}: metadata=ip configuration=l2 nearest=short
{"hnsw":{"ef_search":200,"space":"ip"}}: metadata=ip configuration=ip nearest=long
SEEN
