package io.quorate.client;

/**
 * Specifies how a vector search measures similarity. A higher score and a lower distance both mean
 * more similar.
 */
public enum DistanceMetric {
  /**
   * Uses the cosine of the angle between the vectors as the score, and 1 minus the score as the
   * distance. Zero vectors are not allowed.
   */
  COSINE,
  /** Uses the inner product as the score, and the negated score as the distance. */
  DOT,
  /** Uses the Euclidean distance as the distance, and the negated distance as the score. */
  EUCLIDEAN
}
