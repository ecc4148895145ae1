"""Writes the files that DocImportCommandTest reads. Needs pyarrow, pandas and DuckDB; run it in this directory."""

import datetime

import duckdb
import numpy as np
import pandas as pd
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
write(
    "deep",
    metadata=[{"id": 7, "by": {"name": "Ada"}}, {"id": None, "by": None}, None],
    id=["a", "b", "c"],
    reviews=[[{"stars": 3, "tags": ["x", None]}, None, {"stars": None, "tags": []}], [], None],
    grid=[[[1, 2], [], None, [3]], None, [[4]]],
    labels=pa.array([[("k", 1), ("l", 2)], [], None], pa.map_(pa.string(), pa.int64())),
    image=[{"bytes": b"\xff", "path": "a.png"}, None, {"bytes": None, "path": None}],
)
write("nested-nan", id=["a"], scores=[[{"x": float("nan"), "y": 1.0}]])
write("dotted", **{"id": ["a"], "a.b": [1], "blob": [b"\xff"]})
at = datetime.datetime(1969, 2, 28, 12, 0, 0, 5000)
pq.write_table(pa.table({"id": ["a"], "at": [at]}), "int96.parquet", use_deprecated_int96_timestamps=True)

rows = pa.table({"vector": pa.array([[1, row] for row in range(200)], FLOATS)})
with pq.ParquetWriter("empty-groups.parquet", rows.schema) as writer:
    for start, length in [(0, 0), (0, 70), (70, 0), (70, 30), (100, 100), (200, 0)]:
        writer.write_table(rows.slice(start, length))
pq.write_table(rows.slice(0, 0), "empty.parquet")

frame = pd.DataFrame({"id": [100, 102, 104], "n": [1, 2, 3]})
frame.set_index("id").to_parquet("range-index.parquet")
pq.write_table(pa.Table.from_pandas(frame.set_index("id")).slice(1), "stale-index.parquet")
frame.set_axis([5, 3, 9]).to_parquet("unnamed-index.parquet")

for name, columns in {
    "duckdb": "'123e4567-e89b-12d3-a456-426614174000'::uuid id, 0.5 as small, -12.25::decimal(18, 2) as medium,"
    " -3::decimal(38, 10) as large",
    "inexact": "'a' id, 0.12345678901234567890123 n",
    "infinite-time": "'a' id, 'infinity'::timestamp n",
    "infinite-date": "'a' id, 'infinity'::date n",
}.items():
    duckdb.sql(f"copy (select {columns}) to '{name}.parquet'")

vectors = np.array([[1, 2], [3, 0.5]])
for name, dtype in [("float16", "<f2"), ("float32", "<f4"), ("float64", ">f8")]:
    np.save(name + ".npy", vectors.astype(dtype))
np.save("fortran.npy", np.asfortranarray(vectors))
