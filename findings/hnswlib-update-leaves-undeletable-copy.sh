#!/usr/bin/env bash
# hnswlib: an update with replace_deleted=True leaves the old vector in the index, where it can no longer be deleted.
#
# Versions: hnswlib 0.8.0 (conda-forge).
# Expected: adding a label that exists replaces its vector, whether or not the slot of a deleted vector is available.
# Observed: if any vector is marked as deleted, the update goes into that slot, and the old vector stays. A search returns the
#   label twice. mark_deleted then removes only the new copy, and a second call raises an error.
# Why it matters: an upsert that always passes replace_deleted=True works until the first deletion. After that, deleted documents
#   can appear in results. Pass the option only for new labels.
# Output:
#   after updating 101: [101, 102, 101]
#   after deleting 101: [101, 102]
#   deleting it again: The requested to delete element is already deleted
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
micromamba create -y -q -p "$dir/env" --override-channels -c conda-forge python=3.11 hnswlib=0.8.0 >install.log 2>&1 ||
  { cat install.log; exit 2; }
env/bin/python - <<'PYTHON' | tee seen
import hnswlib

index = hnswlib.Index("l2", 1)
index.init_index(10, allow_replace_deleted=True)
index.add_items([[0], [1], [2]], [100, 101, 102], num_threads=1)
index.mark_deleted(100)
index.add_items([[9]], [101], replace_deleted=True)
print("after updating 101:", index.knn_query([[0]], 3)[0][0].tolist())
index.mark_deleted(101)
print("after deleting 101:", index.knn_query([[0]], 2)[0][0].tolist())
try:
    index.mark_deleted(101)
except RuntimeError as error:
    print("deleting it again:", error)
PYTHON
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
after updating 101: [101, 102, 101]
after deleting 101: [101, 102]
deleting it again: The requested to delete element is already deleted
SEEN
