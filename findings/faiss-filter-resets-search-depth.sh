#!/usr/bin/env bash
# FAISS: adding a filter that accepts every vector makes a search miss neighbors.
#
# Versions: faiss-cpu 1.10.0 (conda-forge).
# Expected: search parameters that set only a selector leave the number of probed lists as configured on the index.
# Observed: the parameter object has its own default of one list, which replaces the configured nprobe. The same query then finds
#   fewer neighbors.
# Why it matters: recall is usually tuned without filters, and drops without notice for filtered queries only. Repeat nprobe in
#   every parameter object.
# Output:
#   no filter: [1, 2]
#   filter: [1, 0]
#   filter and nprobe: [1, 2]
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge python=3.11 faiss-cpu=1.10.0 'libblas=*=*openblas' >install.log 2>&1 ||
  { cat install.log; exit 2; }
env/bin/python - <<'PYTHON' | tee seen
import faiss
import numpy as np

centroids = faiss.IndexFlatL2(1)
centroids.add(np.array([[0], [10]], "f4"))
index = faiss.IndexIVFFlat(centroids, 1, 2)
index.add(np.array([[0], [4], [5.5], [10]], "f4"))
index.nprobe = 2
query = np.array([[4.5]], "f4")
everything = faiss.IDSelectorAll()
for label, parameters in (
    ("no filter", None),
    ("filter", faiss.SearchParametersIVF(sel=everything)),
    ("filter and nprobe", faiss.SearchParametersIVF(sel=everything, nprobe=2)),
):
    print(f"{label}: {index.search(query, 2, params=parameters)[1][0].tolist()}")
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
no filter: [1, 2]
filter: [1, 0]
filter and nprobe: [1, 2]
SEEN
