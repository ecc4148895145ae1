package io.quorate.bench.search;

import java.util.Random;
import org.apache.lucene.util.VectorUtil;

/**
 * Generates unit vectors that resemble real embeddings: clusters of very different sizes, each
 * spread along a few directions, plus noise. The same seed produces the same vectors.
 */
final class GaussianMixture {
  private static final int CLUSTERS = 400;
  private static final int RANK = 32;
  private static final double NOISE = 0.03;

  private final Random random;
  private final int dimension;
  private final float[][] centers = new float[CLUSTERS][];
  private final float[][][] directions = new float[CLUSTERS][RANK][];

  GaussianMixture(long seed, int dimension) {
    this.random = new Random(seed);
    this.dimension = dimension;
    for (var i = 0; i < CLUSTERS; i++) {
      centers[i] = draw(1 / Math.sqrt(dimension));
      for (var j = 0; j < RANK; j++) {
        directions[i][j] = draw(1 / Math.sqrt((double) dimension * RANK));
      }
    }
  }

  private float[] draw(double scale) {
    var vector = new float[dimension];
    for (var i = 0; i < dimension; i++) {
      vector[i] = (float) (scale * random.nextGaussian());
    }
    return vector;
  }

  float[] next() {
    // Pick the cluster from a Zipf distribution, so that the clusters differ greatly in size.
    var cluster = (int) Math.pow(CLUSTERS, random.nextDouble()) - 1;
    var vector = draw(NOISE);
    add(vector, centers[cluster], 1);
    for (var direction : directions[cluster]) {
      add(vector, direction, random.nextGaussian());
    }
    return VectorUtil.l2normalize(vector);
  }

  private static void add(float[] sum, float[] vector, double factor) {
    for (var i = 0; i < sum.length; i++) {
      sum[i] += (float) (factor * vector[i]);
    }
  }
}
