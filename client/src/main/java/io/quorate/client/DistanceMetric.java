package io.quorate.client;

/** How near two vectors are. */
public enum DistanceMetric {
  /** By the angle between them: score = its cosine, distance = 1 - score. No vector may be zero. */
  COSINE,
  /** Score = their inner product, distance = -score. */
  DOT,
  /** Distance = the Euclidean one, score = -distance. */
  EUCLIDEAN
}
