"""Loads seeded vectors into a new collection for bench/python, and prints the seconds it took."""

import subprocess
import sys
import time
from pathlib import Path

import numpy
import pyarrow
import pyarrow.parquet
from quorate import Client, Document

method, documents, dimension, endpoint, directory = sys.argv[1:]
matrix = numpy.random.default_rng(1).standard_normal((int(documents), int(dimension)), "f4")
matrix /= numpy.linalg.norm(matrix, axis=1, keepdims=True)
ids = [str(n) for n in range(len(matrix))]
metadata = [{"n": n, "title": f"document {n}"} for n in range(len(matrix))]
file = Path(directory, "documents.parquet")
if method == "import":
    vectors = pyarrow.FixedSizeListArray.from_arrays(matrix.ravel(), int(dimension))
    table = pyarrow.Table.from_pylist(metadata).append_column("id", [ids])
    pyarrow.parquet.write_table(table.append_column("vector", vectors), file)

with Client(endpoint, timeout=60) as client:
    client.create_collection("bench", dimension=int(dimension))
    started = time.monotonic()
    if method == "bulk":
        client.upsert_vectors("bench", ids, matrix, metadata)
    elif method == "loop":
        for first in range(0, len(ids), 200):
            rows = range(first, min(first + 200, len(ids)))
            client.upsert("bench", [Document(ids[n], metadata[n], matrix[n]) for n in rows])
    else:
        command = ["../quorate", "doc", "import", "bench", file]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    print(f"{time.monotonic() - started:.2f}")
    if client.count("bench") != len(ids):
        sys.exit("the collection is incomplete")
    # Otherwise, building the index would slow down the next measurement.
    client.drop_collection("bench")
