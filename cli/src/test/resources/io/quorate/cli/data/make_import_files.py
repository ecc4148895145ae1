"""Writes the files that DocImportCommandTest reads. Needs pyarrow and numpy; run it in this directory."""

import datetime

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

FLOATS = pa.list_(pa.float32())


def write(name, **columns):
    pq.write_table(pa.table(columns), name + ".parquet", store_schema=False)


write("embedding", key=["a", "b"], embedding=pa.array([[1, 2], [3, 4]], FLOATS))
write("float32", id=["a"], price=pa.array([0.1], pa.float32()))
halves = pa.array(np.array([1, 0.5, -2, 4], np.float16))
write("float16", id=["a", "b"], vector=pa.FixedSizeListArray.from_arrays(halves, 2))
write("nan", score=[float("nan") if row == 250 else 1.0 for row in range(300)])
write(
    "struct",
    id=["a", "b", "c", "d"],
    metadata=[
        {"id": 7, "lang": "en", "tags": ["x", "y"]},
        None,
        {"id": None, "lang": None, "tags": None},
        {"id": 8, "lang": "de", "tags": ["z"]},
    ],
)
write("float-id", id=[1.0])
write("time", id=["a"], at=[datetime.time(12, 30, 0, 5000)])

vectors = np.array([[1, 2], [3, 0.5]])
for name, dtype in [("float16", "<f2"), ("float32", "<f4"), ("float64", ">f8")]:
    np.save(name + ".npy", vectors.astype(dtype))
np.save("fortran.npy", np.asfortranarray(vectors))
