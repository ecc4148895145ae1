#!/usr/bin/env bash
# Hardwood's filter on a Parquet timestamp column truncates the given instant to the column's unit, whatever the operator.
#
# Versions: Hardwood 1.0.1.Final on JDK 25 (set JAVA_HOME); files written by pyarrow 25.0.0 (conda-forge).
# Expected: a filter returns the rows for which `Instant.compareTo` agrees, so the same times give the same rows in any unit.
# Happens: with a millisecond column, a row that is half a millisecond before the bound counts as equal to it, and not as earlier.
# Why it matters: `Instant.now()` has microseconds or nanoseconds, and the result depends on a unit that the writer chose.
# Seen:
#   us: before=true equal=false
#   ms: before=false equal=true
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
{
  micromamba create -y -q -p "$dir/env" -c conda-forge python=3.11 pyarrow-core=25.0.0 libparquet=25.0.0 &&
    mvn -q -B dependency:copy -Dartifact=dev.hardwood:hardwood-core:1.0.1.Final -DoutputDirectory=lib
} >install.log 2>&1 || { cat install.log; exit 2; }

env/bin/python - <<'PYTHON'
import datetime, pyarrow as pa, pyarrow.parquet as pq
noon = datetime.datetime(2026, 3, 1, 12, tzinfo=datetime.UTC)
for unit in "us", "ms":
    pq.write_table(pa.table({"time": pa.array([noon], pa.timestamp(unit, "UTC"))}), unit + ".parquet", compression="none")
PYTHON
cat >Read.java <<'JAVA'
import dev.hardwood.InputFile;
import dev.hardwood.reader.FilterPredicate;
import dev.hardwood.reader.ParquetFileReader;

boolean matches(String unit, FilterPredicate filter) throws Exception {
  try (var reader = ParquetFileReader.open(InputFile.of(Path.of(unit + ".parquet")));
      var rows = reader.buildRowReader().filter(filter).build()) {
    return rows.hasNext();
  }
}

void main() throws Exception {
  var bound = Instant.parse("2026-03-01T12:00:00.000500Z");
  for (var unit : List.of("us", "ms")) {
    IO.println(unit + ": before=" + matches(unit, FilterPredicate.lt("time", bound))
        + " equal=" + matches(unit, FilterPredicate.eq("time", bound)));
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Read.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
us: before=true equal=false
ms: before=false equal=true
SEEN
