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

  /** Few enough vectors to stay in the cache until they are scored. */
  private static final int BATCH_SIZE = 32;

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
    float max = Float.NEGATIVE_INFINITY;
    for (int first = 0; first < count; first += BATCH_SIZE) {
      int end = Math.min(count, first + BATCH_SIZE);
      for (int offset = 0; offset < recordBytes; offset += CACHE_LINE_BYTES) {
        for (int i = first; i < end; i++) {
          sum += file.readByte(ordinals[i] * recordBytes + offset);
        }
      }
      for (int i = first; i < end; i++) {
        scores[i] = scorer.score(ordinals[i]);
        max = Math.max(max, scores[i]);
      }
    }
    return max;
  }
}
