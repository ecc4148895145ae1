#!/usr/bin/env bash
# A Lucene kNN query by inner product returns fewer than k hits from a much larger index, without a filter or deletions.
#
# Version: Lucene 10.6.0 on JDK 25 (set JAVA_HOME).
# Expected: an approximate search may return the wrong vectors, but it returns k of them.
# Happens: if the vectors share a direction and have log-normal lengths, the search of the default HNSW graph runs out of reachable
#   vectors after about 3% of them. With equal length factors (sigma 0), the same query returns all k.
# Why it matters: matrix factorization produces such vectors. A larger k or candidate list, the usual remedy for low recall, cannot help.
# Seen:
#   sigma 0.0: k = 500 of 8000 returns 500
#   sigma 1.0: k = 500 of 8000 returns 230
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.apache.lucene:lucene-core:10.6.0 -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Reach.java <<'JAVA'
import org.apache.lucene.document.KnnFloatVectorField;
import org.apache.lucene.index.*;
import org.apache.lucene.search.*;
import org.apache.lucene.store.ByteBuffersDirectory;

void main() throws Exception {
  for (double sigma : new double[] {0, 1}) {
    var random = new Random(1);
    var directory = new ByteBuffersDirectory();
    try (var writer = new IndexWriter(directory, new IndexWriterConfig())) {
      for (int n = 0; n < 8000; n++) {
        double length = Math.exp(sigma * random.nextGaussian());
        float[] vector = new float[48];
        for (int i = 0; i < vector.length; i++) vector[i] = (float) (length * (1 + random.nextGaussian()));
        writer.addDocument(List.of(new KnnFloatVectorField("v", vector, VectorSimilarityFunction.MAXIMUM_INNER_PRODUCT)));
      }
    }
    var searcher = new IndexSearcher(DirectoryReader.open(directory));
    float[] query = new float[48];
    query[0] = 1;
    int hits = searcher.search(new KnnFloatVectorQuery("v", query, 500), 500).scoreDocs.length;
    IO.println("sigma " + sigma + ": k = 500 of 8000 returns " + hits);
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Reach.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
sigma 0.0: k = 500 of 8000 returns 500
sigma 1.0: k = 500 of 8000 returns 230
SEEN
