package io.quorate.server.storage.index;

import static io.quorate.server.storage.index.LengthRange.STORED_LENGTH;

import java.io.IOException;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.FloatDocValuesField;
import org.apache.lucene.index.FloatVectorValues;
import org.apache.lucene.index.KnnVectorValues;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.util.hnsw.RandomVectorScorer;
import org.jspecify.annotations.Nullable;

/**
 * Derives the inner products of one graph's vectors from their Euclidean distances and lengths, by
 * the law of cosines. A score is the inner product with the query's direction, as a multiple of
 * {@link LengthRange#unit}. Takes four bytes of heap per vector. Immutable.
 *
 * <p>Within its range, each vector is stored with the square root of its length. Full lengths leave
 * the longest vectors with too few edges, and equal lengths hide what may decide the ranking.
 */
final class InnerProducts {
  private static final String LENGTH = "length";

  /** The stored lengths by ordinal, as multiples of {@link LengthRange#STORED_LENGTH}. */
  private final float[] lengths;

  private final float maxScore;

  private InnerProducts(float[] lengths) {
    this.lengths = lengths;
    float max = 0;
    for (float length : lengths) {
      max = Math.max(max, length);
    }
    this.maxScore = max * max;
  }

  /** Records a vector's length in its document, and returns the factor by which to scale it. */
  static double addLength(Document document, double length) {
    double stored = Math.sqrt(length / LengthRange.of(length).unit());
    document.add(new FloatDocValuesField(LENGTH, (float) stored));
    return length == 0 ? 0 : STORED_LENGTH * stored / length;
  }

  /** Reads the lengths of a graph. Returns null if the index has another metric. */
  static @Nullable InnerProducts read(SegmentReader segment, LengthRange range) throws IOException {
    NumericDocValues stored = segment.getNumericDocValues(LENGTH);
    if (stored == null) {
      return null;
    }
    FloatVectorValues vectors = segment.getFloatVectorValues(range.field());
    float[] lengths = new float[vectors.size()];
    for (int ordinal = 0; ordinal < lengths.length; ordinal++) {
      if (!stored.advanceExact(vectors.ordToDoc(ordinal))) {
        throw new IOException("found a vector without a length in " + segment);
      }
      lengths[ordinal] = Float.intBitsToFloat((int) stored.longValue());
    }
    return new InnerProducts(lengths);
  }

  /** Returns the highest possible score. */
  float maxScore() {
    return maxScore;
  }

  /**
   * Returns the equivalent of a squared distance for a score: its difference from a score that is
   * slightly out of reach. The graph leads poorly even to vectors with nearly the highest score.
   */
  float distance(float score) {
    return 1.1f * maxScore - score;
  }

  /** Wraps a scorer whose query has the length {@link LengthRange#STORED_LENGTH}. */
  RandomVectorScorer scorer(KnnVectorValues vectors, RandomVectorScorer euclidean) {
    return new RandomVectorScorer.AbstractRandomVectorScorer(vectors) {
      @Override
      public float score(int ordinal) throws IOException {
        return innerProduct(ordinal, euclidean.score(ordinal));
      }

      @Override
      public float bulkScore(int[] ordinals, float[] scores, int count) throws IOException {
        euclidean.bulkScore(ordinals, scores, count);
        float max = Float.NEGATIVE_INFINITY;
        for (int i = 0; i < count; i++) {
          scores[i] = innerProduct(ordinals[i], scores[i]);
          max = Math.max(max, scores[i]);
        }
        return max;
      }
    };
  }

  private float innerProduct(int ordinal, float euclideanScore) {
    double length = lengths[ordinal];
    double squaredDistance =
        SegmentGraphSearcher.squaredDistance(euclideanScore) / (STORED_LENGTH * STORED_LENGTH);
    return (float) (length * (1 + length * length - squaredDistance) / 2);
  }
}
