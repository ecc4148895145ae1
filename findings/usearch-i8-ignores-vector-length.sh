#!/usr/bin/env bash
# USearch: with 8-bit quantization, the squared Euclidean metric ignores the length of vectors.
#
# Versions: usearch 2.26.2 (npm).
# Expected: quantization changes distances slightly, so vectors with components between 0 and 1 keep their order if they are far
#   apart.
# Observed: conversion to i8 scales every vector to the same length, whatever the metric. (0.9, 0.9) is then at distance 0 from
#   (0.1, 0.1), and ranks before (0.2, 0.1).
# Why it matters: an option that is chosen to save memory turns a Euclidean search into a cosine search. Tests with normalized
#   embeddings do not show this. Use f16, or quantize the vectors yourself.
# Output:
#   f32: nearest to (0.1,0.1) is (0.2,0.1) at 0.01
#   f16: nearest to (0.1,0.1) is (0.2,0.1) at 0.01
#   i8: nearest to (0.1,0.1) is (0.9,0.9) at 0.00
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
npm install --silent --no-audit --no-fund --prefix . usearch@2.26.2 >install.log 2>&1 || { cat install.log; exit 2; }
node - <<'JS' | tee seen
const { Index } = require("usearch");
const vectors = [[0.2, 0.1], [0.9, 0.9]];
for (const quantization of ["f32", "f16", "i8"]) {
  const index = new Index({ metric: "l2sq", quantization, dimensions: 2 });
  vectors.forEach((vector, key) => index.add(BigInt(key), new Float32Array(vector)));
  const { keys, distances } = index.search(new Float32Array([0.1, 0.1]), 2);
  console.log(`${quantization}: nearest to (0.1,0.1) is (${vectors[keys[0]]}) at ${distances[0].toFixed(2)}`);
}
JS
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
f32: nearest to (0.1,0.1) is (0.2,0.1) at 0.01
f16: nearest to (0.1,0.1) is (0.2,0.1) at 0.01
i8: nearest to (0.1,0.1) is (0.9,0.9) at 0.00
SEEN
