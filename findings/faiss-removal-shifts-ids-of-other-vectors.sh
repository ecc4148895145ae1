#!/usr/bin/env bash
# FAISS: removing one vector from "IDMap,IVF" makes searches return the wrong IDs for other vectors.
#
# Versions: faiss-cpu 1.10.0 (conda-forge).
# Expected: after remove_ids, every remaining vector is still found under its own ID, as it is with "IDMap,Flat".
# Observed: the IDMap wrapper compacts its table of IDs, but the IVF index keeps its old positions. Vectors that were added after
#   the removed one are reported under the ID of their successor. No error is raised.
# Why it matters: a search returns plausible distances with the wrong documents, from the first deletion on. An IVF index stores
#   IDs itself, so use it without IDMap.
# Output:
#   IDMap,Flat: vectors 500, 502, 503, 504 are found as [500, 502, 503, 504]
#   IDMap,IVF1,Flat: vectors 500, 502, 503, 504 are found as [500, 503, 504, 505]
#   IVF1,Flat: vectors 500, 502, 503, 504 are found as [500, 502, 503, 504]
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge python=3.11 faiss-cpu=1.10.0 'libblas=*=*openblas' >install.log 2>&1 ||
  { cat install.log; exit 2; }
env/bin/python - <<'PYTHON' | tee seen
import faiss
import numpy as np

vectors = np.array([[10 * n, 0] for n in range(100)], "f4")
for description in ("IDMap,Flat", "IDMap,IVF1,Flat", "IVF1,Flat"):
    index = faiss.index_factory(2, description)
    index.train(vectors)
    index.add_with_ids(vectors, np.arange(500, 600))
    index.remove_ids(np.array([501]))
    found = index.search(vectors[[0, 2, 3, 4]], 1)[1].ravel().tolist()
    print(f"{description}: vectors 500, 502, 503, 504 are found as {found}")
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
IDMap,Flat: vectors 500, 502, 503, 504 are found as [500, 502, 503, 504]
IDMap,IVF1,Flat: vectors 500, 502, 503, 504 are found as [500, 503, 504, 505]
IVF1,Flat: vectors 500, 502, 503, 504 are found as [500, 502, 503, 504]
SEEN
