#!/usr/bin/env bash
# Lucene's 8-bit quantization tolerates a common offset in a small segment, and loses most Euclidean neighbors in a large one.
#
# Version: Lucene 10.6.0 on JDK 25 (set JAVA_HOME).
# Expected: the format subtracts the segment's centroid, so moving all vectors by the same amount changes nothing.
# Happens: the centroid is summed in 32-bit floats. Once the sum is large, every addition rounds in the same direction, and the centroid
#   ends up far outside the data, whose standard deviation here is 0.25. The search scans all vectors, so no graph is involved.
# Why it matters: raw measurements and coordinates have such offsets, and a test on a sample of the data passes.
# Seen:
#   2000 vectors, offset 0: 199 of 200 neighbors, centroid off by 0.0
#   2000 vectors, offset 10000: 199 of 200 neighbors, centroid off by 0.1
#   100000 vectors, offset 0: 199 of 200 neighbors, centroid off by 0.0
#   100000 vectors, offset 10000: 23 of 200 neighbors, centroid off by 10.0
set -euo pipefail
dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT
cd "$dir"
mvn -q -B dependency:copy -Dartifact=org.apache.lucene:lucene-core:10.6.0 -DoutputDirectory=lib >install.log 2>&1 || { cat install.log; exit 2; }

cat >Centroid.java <<'JAVA'
import org.apache.lucene.codecs.KnnVectorsFormat;
import org.apache.lucene.codecs.lucene104.*;
import org.apache.lucene.codecs.perfield.PerFieldKnnVectorsFormat.FieldsReader;
import org.apache.lucene.document.KnnFloatVectorField;
import org.apache.lucene.index.*;
import org.apache.lucene.search.*;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.VectorUtil;

void main() throws Exception {
  for (int count : new int[] {2_000, 100_000}) {
    for (int offset : new int[] {0, 10_000}) {
      var random = new Random(1);
      double[] center = random.doubles(64, -1, 1).map(x -> x * offset).toArray();
      float[][] vectors = new float[count + 20][64];
      for (float[] vector : vectors) {
        for (int i = 0; i < 64; i++) vector[i] = (float) (center[i] + 0.25 * random.nextGaussian());
      }
      var format = new Lucene104ScalarQuantizedVectorsFormat(); // 8 bits and no graph
      var config = new IndexWriterConfig().setRAMBufferSizeMB(200).setCodec(new Lucene104Codec() {
        @Override public KnnVectorsFormat getKnnVectorsFormatForField(String field) { return format; }
      });
      var directory = new ByteBuffersDirectory();
      try (var writer = new IndexWriter(directory, config)) {
        for (int n = 0; n < count; n++) writer.addDocument(List.of(new KnnFloatVectorField("v", vectors[n])));
      }
      var searcher = new IndexSearcher(DirectoryReader.open(directory));
      int found = 0;
      for (float[] query : Arrays.copyOfRange(vectors, count, count + 20)) {
        double tenth = IntStream.range(0, count).mapToDouble(n -> VectorUtil.squareDistance(query, vectors[n])).sorted().toArray()[9];
        for (var hit : searcher.search(new KnnFloatVectorQuery("v", query, 10), 10).scoreDocs) {
          if (VectorUtil.squareDistance(query, vectors[hit.doc]) <= tenth) found++;
        }
      }
      var fields = (FieldsReader) ((CodecReader) searcher.getLeafContexts().getFirst().reader()).getVectorReader();
      float[] centroid = ((Lucene104ScalarQuantizedVectorsReader) fields.getFieldReader("v")).getCentroid("v");
      double error = IntStream.range(0, 64).mapToDouble(i -> Math.abs(centroid[i] - center[i])).max().orElseThrow();
      System.out.printf(Locale.ROOT, "%d vectors, offset %d: %d of 200 neighbors, centroid off by %.1f%n", count, offset, found, error);
    }
  }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Centroid.java >seen 2>java.log || { cat java.log; exit 2; }
cat seen
diff - seen <<'SEEN' || { echo "CHANGED: the output is no longer what this script describes"; exit 1; }
2000 vectors, offset 0: 199 of 200 neighbors, centroid off by 0.0
2000 vectors, offset 10000: 199 of 200 neighbors, centroid off by 0.1
100000 vectors, offset 0: 199 of 200 neighbors, centroid off by 0.0
100000 vectors, offset 10000: 23 of 200 neighbors, centroid off by 10.0
SEEN
