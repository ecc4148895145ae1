package io.quorate.server.storage.index;

import java.io.IOException;
import org.apache.lucene.store.RandomAccessInput;
import org.apache.lucene.util.hnsw.RandomVectorScorer;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues;

/**
 * Touches a batch of quantized vectors before Lucene scores them one at a time, so that their CPU
 * cache misses overlap. Not thread-safe.
 */
final class PrefetchingScorer extends RandomVectorScorer.AbstractRandomVectorScorer {
  private static final int CACHE_LINE_BYTES = 64;

  private final RandomVectorScorer scorer;
  private final RandomAccessInput file;
  private final long recordBytes;

  @SuppressWarnings("UnusedVariable") // It keeps the JIT compiler from removing the reads.
  private int sum;

  PrefetchingScorer(QuantizedByteVectorValues vectors, RandomVectorScorer scorer)
      throws IOException {
    super(vectors);
    this.scorer = scorer;
    this.file = vectors.getSlice().randomAccessSlice(0, vectors.getSlice().length());
    this.recordBytes = file.length() / vectors.size();
  }

  @Override
  public float score(int ordinal) throws IOException {
    return scorer.score(ordinal);
  }

  @Override
  public float bulkScore(int[] ordinals, float[] scores, int count) throws IOException {
    for (int offset = 0; offset < recordBytes; offset += CACHE_LINE_BYTES) {
      for (int i = 0; i < count; i++) {
        sum += file.readByte(ordinals[i] * recordBytes + offset);
      }
    }
    return scorer.bulkScore(ordinals, scores, count);
  }
}
