"""Usage: write_shards.py DIRECTORY DOCUMENTS SEED

Writes the ten Parquet files that DocumentFilesIT imports to DIRECTORY/shards, and their vectors as
little-endian float32 to DIRECTORY/vectors.
"""

import pathlib
import sys

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

directory, count, seed = pathlib.Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
vectors = np.random.default_rng(seed % 2**64).standard_normal((count, 384), np.float32)
vectors.astype("<f4").tofile(directory / "vectors")
(directory / "shards").mkdir()
for shard, rows in enumerate(np.array_split(np.arange(count), 10)):
    table = {
        "id": [f"doc-{row:06}" for row in rows],
        "vector": pa.FixedSizeListArray.from_arrays(vectors[rows].ravel(), 384),
        "text": [f'line {row}\n"é" ' * 20 for row in rows],
        "score": rows / 7,
        "source": [{"page": row, "tags": ["a", str(row)]} for row in rows.tolist()],
    }
    pq.write_table(pa.table(table), directory / "shards" / f"train-{shard:05}.parquet")
