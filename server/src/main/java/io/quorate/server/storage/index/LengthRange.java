package io.quorate.server.storage.index;

/**
 * The vectors whose length is within a factor of √2 of a power of two. Each range has its own
 * Lucene field, and therefore its own HNSW graph. In a common graph, the longest vectors (for the
 * inner product) or the shortest ones (for the Euclidean distance) are every vector's nearest
 * neighbors, and displace all other edges. The partitioning is that of Yan et al., "Norm-Ranging
 * LSH for Maximum Inner Product Search", NeurIPS 2018.
 */
record LengthRange(int exponent) {
  /**
   * The approximate length of the vectors in the index. Lucene's score, {@code 1 / (1 +
   * distance^2)}, cannot distinguish distances below 1. At this length, even the smallest
   * difference between two floats is greater.
   */
  static final double STORED_LENGTH = 0x1p28;

  /** The range of the zero vector, which is below that of any other vector of floats. */
  private static final LengthRange ZERO = new LengthRange(-200);

  private static final String FIELD_PREFIX = "vector";
  private static final double SQRT_2 = Math.sqrt(2);

  static LengthRange of(double length) {
    return length == 0 ? ZERO : new LengthRange(Math.getExponent(length * SQRT_2));
  }

  static LengthRange ofField(String field) {
    return new LengthRange(Integer.parseInt(field.substring(FIELD_PREFIX.length())));
  }

  String field() {
    return FIELD_PREFIX + exponent;
  }

  /** Returns the power of two in the middle of the range. */
  double unit() {
    return Math.scalb(1.0, exponent);
  }

  double max() {
    return unit() * SQRT_2;
  }

  /** Returns a lower bound of the distance from a vector of the given length to this range. */
  double distanceTo(double length) {
    return Math.max(0, Math.max(unit() / SQRT_2 - length, length - max()));
  }

  static double length(float[] vector) {
    double squares = 0;
    for (float component : vector) {
      squares += (double) component * component;
    }
    return Math.sqrt(squares);
  }

  static float[] scaled(float[] vector, double factor) {
    float[] scaled = new float[vector.length];
    for (int i = 0; i < scaled.length; i++) {
      scaled[i] = (float) (vector[i] * factor);
    }
    return scaled;
  }
}
