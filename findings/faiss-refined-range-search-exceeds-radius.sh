#!/usr/bin/env bash
# FAISS: a range search with exact rescoring returns vectors that it reports to be outside the radius.
#
# Versions: faiss-cpu 1.10.0 (conda-forge).
# Expected: IndexRefineFlat rescores the candidates of a quantized index with exact distances, so a range search returns only
#   vectors whose exact distance is within the radius.
# Observed: the radius is applied only to the quantized distances. The distances are then replaced by exact ones, and the results
#   are not filtered again.
# Why it matters: a similarity threshold, for example for detecting duplicates, admits vectors that are far beyond it. Filter the
#   returned distances again.
# Output:
#   radius 25: vector 0 at squared distance 2401
#   radius 25: vector 1 at squared distance 0
#   radius 25: vector 2 at squared distance 1600
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge python=3.11 faiss-cpu=1.10.0 'libblas=*=*openblas' >install.log 2>&1 ||
  { cat install.log; exit 2; }
env/bin/python - <<'PYTHON' | tee seen
import faiss
import numpy as np

# With 4 bits for the range 0 to 1500, all values below 100 have the same code.
index = faiss.index_factory(1, "SQ4,RFlat")
index.train(np.array([[0], [1500]], "f4"))
index.add(np.array([[1], [50], [90], [700]], "f4"))
_, distances, ids = index.range_search(np.array([[50]], "f4"), 25)
for id, distance in sorted(zip(ids.tolist(), distances.tolist())):
    print(f"radius 25: vector {id} at squared distance {distance:.0f}")
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
radius 25: vector 0 at squared distance 2401
radius 25: vector 1 at squared distance 0
radius 25: vector 2 at squared distance 1600
SEEN
