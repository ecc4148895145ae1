#!/usr/bin/env bash
# Hardwood's projection of the top-level Parquet column `id` selects the nested column `metadata.id` if that comes first in the file.
#
# Versions: Hardwood 1.0.1.Final on JDK 25 (set JAVA_HOME); files written by pyarrow 25.0.0 (conda-forge).
# Expected: a name without a dot selects the top-level column of that name.
# Happens: the projection selects the first leaf with that name, at any depth. A column reader then returns the nested values, without
#   an error. With the two columns in the opposite order, the same code returns the top-level values.
# Why it matters: exports of document stores often have an ID both at the top level and in the metadata.
# Seen:
#   id-first: id=top-level
#   metadata-first: id=nested
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
{
  micromamba create -y -q -p "$dir/env" -c conda-forge python=3.11 pyarrow-core=25.0.0 libparquet=25.0.0 &&
    mvn -q -B dependency:copy -Dartifact=dev.hardwood:hardwood-core:1.0.1.Final -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

env/bin/python - <<'PYTHON'
import pyarrow as pa, pyarrow.parquet as pq
table = pa.table({"id": ["top-level"], "metadata": [{"id": "nested"}]})
pq.write_table(table, "id-first.parquet", compression="none")
pq.write_table(table.select(["metadata", "id"]), "metadata-first.parquet", compression="none")
PYTHON
cat >Read.java <<'JAVA'
import dev.hardwood.InputFile;
import dev.hardwood.reader.ParquetFileReader;
import dev.hardwood.schema.ColumnProjection;

void main() throws Exception {
  for (var name : List.of("id-first", "metadata-first")) {
    try (var reader = ParquetFileReader.open(InputFile.of(Path.of(name + ".parquet")));
        var columns = reader.columnReaders(ColumnProjection.columns("id"))) {
      columns.nextBatch();
      IO.println(name + ": id=" + columns.getColumnReader(0).getStrings()[0]);
    }
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Read.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
id-first: id=top-level
metadata-first: id=nested
SEEN
