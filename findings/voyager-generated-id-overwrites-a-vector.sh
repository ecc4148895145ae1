#!/usr/bin/env bash
# Voyager: a generated ID can be one that is in use, and the existing vector is then overwritten.
#
# Versions: voyager 2.1.0 (conda-forge).
# Expected: add_item without an ID assigns an unused ID, so the index grows by one.
# Observed: after an index is loaded, generated IDs start at the number of vectors, regardless of the IDs in it. In an index with
#   the IDs 1 to 3, the next generated ID is 3.
# Why it matters: an index that was built from database rows numbered from 1 loses its last vector at the first insert without an
#   ID, and no error is raised. Always pass IDs.
# Output:
#   generated ID: 3
#   vectors: {1: 10.0, 2: 20.0, 3: 99.0}
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge python=3.11 voyager=2.1.0 >install.log 2>&1 ||
  { cat install.log; exit 2; }
env/bin/python - <<'PYTHON' | tee seen
import io
import numpy as np
from voyager import Index, Space

index = Index(Space.Euclidean, 1)
index.add_items(np.array([[10], [20], [30]], "f4"), ids=[1, 2, 3], num_threads=1)
index = Index.load(io.BytesIO(index.as_bytes()))
print("generated ID:", index.add_item(np.array([99], "f4")))
print("vectors:", {id: index.get_vector(id).item() for id in sorted(index.ids)})
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
generated ID: 3
vectors: {1: 10.0, 2: 20.0, 3: 99.0}
SEEN
