#!/usr/bin/env bash
# A Lucene kNN query that is ended by IndexSearcher.setTimeout returns no hits, but IndexSearcher.timedOut() stays false.
#
# Version: Lucene 10.6.0 on JDK 25 (set JAVA_HOME).
# Expected: timedOut() is true after any search that the timeout has cut short, as it is after a term query.
# Observed: the graph search observes the timeout and stops, and the result is an exact total of 0 hits without the flag. With a
#   filter, the same query does set the flag.
# Why it matters: under load, a caller that checks the flag reports an empty result as complete.
# Output:
#   kNN, no timeout: 10 hits, timedOut() = false
#   kNN, timeout at the 4th check: 0 hits, timedOut() = false
#   kNN with a filter, timeout at the 4th check: 0 hits, timedOut() = true
#   term, timeout at the 1st check: 0 hits, timedOut() = true
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.apache.lucene:lucene-core:10.6.0 -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Expiry.java <<'JAVA'
import org.apache.lucene.document.*;
import org.apache.lucene.index.*;
import org.apache.lucene.search.*;
import org.apache.lucene.store.ByteBuffersDirectory;

void search(String name, IndexReader reader, Query query, int checksInTime) throws IOException {
  var searcher = new IndexSearcher(reader);
  var checks = new AtomicInteger();
  searcher.setTimeout(() -> checks.incrementAndGet() > checksInTime);
  var hits = searcher.search(query, 10);
  IO.println(name + ": " + hits.totalHits + ", timedOut() = " + searcher.timedOut());
}

void main() throws IOException {
  var random = new Random(1);
  var directory = new ByteBuffersDirectory();
  try (var writer = new IndexWriter(directory, new IndexWriterConfig())) {
    for (int n = 0; n < 2000; n++) {
      writer.addDocument(List.of(
          new KnnFloatVectorField("vector", new float[] {random.nextFloat(), random.nextFloat()}),
          new StringField("tenant", "t" + n % 100, Field.Store.NO)));
    }
  }
  var reader = DirectoryReader.open(directory);
  var tenant = new TermQuery(new Term("tenant", "t1"));
  float[] center = {0.5f, 0.5f};
  search("kNN, no timeout", reader, new KnnFloatVectorQuery("vector", center, 10), Integer.MAX_VALUE);
  search("kNN, timeout at the 4th check", reader, new KnnFloatVectorQuery("vector", center, 10), 3);
  search("kNN with a filter, timeout at the 4th check", reader, new KnnFloatVectorQuery("vector", center, 10, tenant), 3);
  search("term, timeout at the 1st check", reader, tenant, 0);
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Expiry.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
kNN, no timeout: 10 hits, timedOut() = false
kNN, timeout at the 4th check: 0 hits, timedOut() = false
kNN with a filter, timeout at the 4th check: 0 hits, timedOut() = true
term, timeout at the 1st check: 0 hits, timedOut() = true
SEEN
