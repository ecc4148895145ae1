package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.lucene.codecs.KnnVectorsWriter.MergedVectorValues;
import org.apache.lucene.index.FieldInfo;
import org.apache.lucene.index.FloatVectorValues;
import org.apache.lucene.index.KnnVectorValues.DocIndexIterator;
import org.apache.lucene.index.MergeState;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TopKnnCollector;
import org.apache.lucene.util.VectorUtil;
import org.apache.lucene.util.quantization.OptimizedScalarQuantizer;

/**
 * Measures, on a sample of the vectors of a merge, how 8-bit quantization errors compare with the
 * distances between neighbors.
 *
 * <p>Lucene quantizes each vector's difference from the centroid of its field. The error of a
 * squared distance is therefore proportional to the lengths of both differences, and does not
 * shrink when the two vectors are close to each other.
 *
 * @param relativeError the margin of error of a squared distance, divided by the distances of both
 *     vectors from the centroid
 * @param ambiguousFraction the fraction of vectors whose nearest neighbors cannot be told from the
 *     following ones within that margin
 */
record QuantizationSample(double relativeError, double ambiguousFraction) {
  private static final int SIZE = 100;
  private static final int NEIGHBORS = 10;
  private static final byte BITS = 8;

  /** The margin of error, in standard deviations. */
  private static final double DEVIATIONS = 1.5;

  /**
   * Returns the rank whose score must be clearly lower than that of rank {@code limit}. Otherwise,
   * too many vectors would have to be rescored to find the {@code limit} nearest ones.
   */
  static int lastRescoredRank(int limit) {
    return limit + Math.max(30, limit);
  }

  /** Reads all vectors of a merge twice, and compares each with about {@link #SIZE} others. */
  static QuantizationSample of(MergeState merge) throws IOException {
    var probes = new ArrayList<Probe>();
    for (FieldInfo field : merge.mergeFieldInfos) {
      if (field.hasVectorValues()) {
        probes.addAll(probe(field, merge));
      }
    }
    probes.removeIf(probe -> !probe.isUsable());
    double variance =
        probes.stream().mapToDouble(probe -> Math.pow(probe.error(), 2)).average().orElse(0);
    double margin = DEVIATIONS * Math.sqrt(variance);
    return new QuantizationSample(
        margin,
        probes.stream().mapToInt(probe -> probe.gap() > 2 * margin ? 0 : 1).average().orElse(1));
  }

  private static List<Probe> probe(FieldInfo field, MergeState merge) throws IOException {
    var random = new Random(field.name.hashCode());
    var probes = new ArrayList<Probe>();
    var centroid = new float[field.getVectorDimension()];
    int count = 0;
    FloatVectorValues vectors = MergedVectorValues.mergeFloatVectorValues(field, merge);
    for (DocIndexIterator at = vectors.iterator(); hasNext(at); count++) {
      float[] vector = vectors.vectorValue(at.index());
      // Lucene adds floats too, which displaces the centroid of data that is far from the origin.
      VectorUtil.add(centroid, vector);
      if (random.nextInt(merge.segmentInfo.maxDoc()) < SIZE) {
        probes.add(new Probe(vector.clone(), centroid));
      }
    }
    for (int i = 0; i < centroid.length; i++) {
      centroid[i] /= count;
    }
    vectors = MergedVectorValues.mergeFloatVectorValues(field, merge);
    for (DocIndexIterator at = vectors.iterator(); !probes.isEmpty() && hasNext(at); ) {
      merge.checkAborted();
      float[] vector = vectors.vectorValue(at.index());
      probes.forEach(probe -> probe.compare(vector));
    }
    return probes;
  }

  private static boolean hasNext(DocIdSetIterator documents) throws IOException {
    return documents.nextDoc() != DocIdSetIterator.NO_MORE_DOCS;
  }

  /** A sampled vector and its nearest neighbors. */
  private static final class Probe {
    private final float[] vector;
    private final float[] centroid;
    private final TopKnnCollector neighbors =
        new TopKnnCollector(lastRescoredRank(NEIGHBORS), Integer.MAX_VALUE);
    private float[] nearest;
    private float minDistance = Float.POSITIVE_INFINITY;

    Probe(float[] vector, float[] centroid) {
      this.vector = vector;
      this.centroid = centroid;
      this.nearest = vector;
    }

    void compare(float[] other) {
      float distance = VectorUtil.squareDistance(vector, other);
      if (distance > 0) {
        neighbors.collect(0, -distance);
        if (distance < minDistance) {
          minDistance = distance;
          nearest = other.clone();
        }
      }
    }

    boolean isUsable() {
      return neighbors.numCollected() == neighbors.k() && radius(vector) * radius(nearest) > 0;
    }

    /** Returns the relative error of the squared distance to the nearest neighbor. */
    double error() {
      double own = radius(vector);
      double other = radius(nearest);
      double estimate =
          own * own + other * other - 2.0 * VectorUtil.dotProduct(round(vector), round(nearest));
      return (estimate - minDistance) / (own * other);
    }

    /** Returns the margin between the neighbors and the rest, in the unit of {@link #error}. */
    double gap() {
      ScoreDoc[] ranked = neighbors.topDocs().scoreDocs;
      return (ranked[NEIGHBORS - 1].score - ranked[ranked.length - 1].score)
          / Math.pow(radius(vector), 2);
    }

    private double radius(float[] of) {
      return Math.sqrt(VectorUtil.squareDistance(of, centroid));
    }

    /** Returns a vector's difference from the centroid, as quantization represents it. */
    private float[] round(float[] original) {
      var codes = new byte[original.length];
      var interval =
          new OptimizedScalarQuantizer(VectorSimilarityFunction.EUCLIDEAN)
              .scalarQuantize(original.clone(), codes, BITS, centroid);
      return OptimizedScalarQuantizer.deQuantize(
          codes,
          new float[codes.length],
          BITS,
          interval.lowerInterval(),
          interval.upperInterval(),
          new float[codes.length]);
    }
  }
}
