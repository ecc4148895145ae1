#!/usr/bin/env bash
# Hardwood returns one column's values under another column's name if a later Parquet file lists the same columns in another order.
#
# Versions: Hardwood 1.0.1.Final on JDK 25 (set JAVA_HOME); files written by pyarrow 25.0.0 (conda-forge).
# Expected: `ParquetFileReader.openAll` matches columns by name, or rejects the second file, as it does when a column's type differs.
# Happens: the second file passes the schema check, and its columns are read at the positions that they have in the first file.
#   Each file is read correctly on its own.
# Why it matters: pyarrow takes the column order from the keys of a dictionary, so the shards of one data set can easily differ.
# Seen:
#   [1]: sender=s1 recipient=r1
#   [2]: sender=s2 recipient=r2
#   [1, 2]: sender=s1 recipient=r1
#   [1, 2]: sender=r2 recipient=s2
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
{
  micromamba create -y -q -p "$dir/env" -c conda-forge python=3.11 pyarrow-core=25.0.0 libparquet=25.0.0 &&
    mvn -q -B dependency:copy -Dartifact=dev.hardwood:hardwood-core:1.0.1.Final -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

env/bin/python - <<'PYTHON'
import pyarrow as pa, pyarrow.parquet as pq
pq.write_table(pa.Table.from_pylist([{"sender": "s1", "recipient": "r1"}]), "1.parquet", compression="none")
pq.write_table(pa.Table.from_pylist([{"recipient": "r2", "sender": "s2"}]), "2.parquet", compression="none")
PYTHON
cat >Read.java <<'JAVA'
import dev.hardwood.InputFile;
import dev.hardwood.reader.ParquetFileReader;

void main() throws Exception {
  for (var shards : List.of(List.of(1), List.of(2), List.of(1, 2))) {
    var files = shards.stream().map(n -> InputFile.of(Path.of(n + ".parquet"))).toList();
    try (var reader = ParquetFileReader.openAll(files); var rows = reader.rowReader()) {
      while (rows.hasNext()) {
        rows.next();
        IO.println(shards + ": sender=" + rows.getString("sender") + " recipient=" + rows.getString("recipient"));
      }
    }
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Read.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
[1]: sender=s1 recipient=r1
[2]: sender=s2 recipient=r2
[1, 2]: sender=s1 recipient=r1
[1, 2]: sender=r2 recipient=s2
SEEN
