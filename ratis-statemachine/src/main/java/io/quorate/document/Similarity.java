package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.DistanceMetric;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * Scores stored vectors by their similarity to a query vector. Sums are accumulated as doubles in a
 * fixed order, so that scores are identical on every CPU. Each loop uses four independent
 * accumulators, which the CPU can update in parallel.
 */
final class Similarity {
  private static final VarHandle FLOATS =
      MethodHandles.byteArrayViewVarHandle(float[].class, ByteOrder.LITTLE_ENDIAN);

  private final DistanceMetric metric;
  private final float[] vector;
  private final double[] query;
  private final double length;

  Similarity(DistanceMetric metric, float[] vector) {
    this.metric = metric;
    this.vector = vector;
    this.query = new double[vector.length];
    Arrays.setAll(query, i -> vector[i]);
    this.length = Math.sqrt(sumOfSquares(vector));
  }

  static float[] toFloats(List<Float> vector) {
    float[] components = new float[vector.size()];
    for (int i = 0; i < components.length; i++) {
      components[i] = vector.get(i);
    }
    return components;
  }

  static float[] toFloats(Bytes stored) {
    float[] components = new float[stored.size() / 4];
    for (int i = 0; i < components.length; i++) {
      components[i] = component(stored.array(), i);
    }
    return components;
  }

  /** Encodes a vector in its stored form: little-endian 32-bit floats. */
  static Bytes encode(float[] vector) {
    byte[] stored = new byte[4 * vector.length];
    for (int i = 0; i < vector.length; i++) {
      FLOATS.set(stored, 4 * i, vector[i]);
    }
    return Bytes.wrap(stored);
  }

  private static float component(byte[] stored, int index) {
    return (float) FLOATS.get(stored, 4 * index);
  }

  /**
   * Normalizes a vector for the given metric. For cosine, the result has unit length, so that
   * vectors that differ only in length become equal. Other metrics leave the vector unchanged.
   */
  static float[] normalize(DistanceMetric metric, float[] vector) {
    if (metric != DistanceMetric.COSINE) {
      return vector;
    }
    double length = Math.sqrt(sumOfSquares(vector));
    float[] direction = new float[vector.length];
    for (int i = 0; i < vector.length; i++) {
      // Adding 0.0 turns -0.0 into 0.0, so that equal vectors have the same bytes.
      direction[i] = (float) (vector[i] / length) + 0.0f;
    }
    return direction;
  }

  /**
   * Returns whether the vector's magnitude is so close to zero that its direction is dominated by
   * rounding errors.
   */
  static boolean isNearlyZero(float[] vector) {
    return sumOfSquares(vector) < Float.MIN_NORMAL;
  }

  /**
   * Returns whether all components are finite. Checking the sum of squares is enough, because
   * squares of finite floats cannot overflow a double.
   */
  static boolean isFinite(float[] vector) {
    return Double.isFinite(sumOfSquares(vector));
  }

  private static double sumOfSquares(float[] vector) {
    double squares = 0;
    for (float component : vector) {
      squares += (double) component * component;
    }
    return squares;
  }

  /** Returns the normalized query vector, for searching an index. */
  float[] normalize() {
    return normalize(metric, vector);
  }

  /**
   * Returns the similarity of a stored vector to the query vector. A higher score means a closer
   * vector.
   */
  double score(byte[] stored) {
    double score =
        switch (metric) {
          case COSINE -> cosine(stored);
          case DOT -> dot(stored);
          case EUCLIDEAN -> -distance(stored);
          case UNRECOGNIZED -> throw new IllegalStateException("collection has an unknown metric");
        };
    // Adding 0.0 turns -0.0 into 0.0, because -0.0 would sort as a lower score.
    return score + 0.0;
  }

  /** Converts a score to a distance. A lower distance means a closer vector. */
  double distance(double score) {
    return metric == DistanceMetric.COSINE ? 1 - score : 0 - score;
  }

  private double dot(byte[] stored) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < query.length; i += 4) {
      a += query[i] * component(stored, i);
      b += query[i + 1] * component(stored, i + 1);
      c += query[i + 2] * component(stored, i + 2);
      d += query[i + 3] * component(stored, i + 3);
    }
    for (; i < query.length; i++) {
      a += query[i] * component(stored, i);
    }
    return a + b + c + d;
  }

  private double cosine(byte[] stored) {
    double dotOfEven = 0;
    double dotOfOdd = 0;
    double squaresOfEven = 0;
    double squaresOfOdd = 0;
    int i = 0;
    for (; i + 1 < query.length; i += 2) {
      double even = component(stored, i);
      double odd = component(stored, i + 1);
      dotOfEven += query[i] * even;
      dotOfOdd += query[i + 1] * odd;
      squaresOfEven += even * even;
      squaresOfOdd += odd * odd;
    }
    if (i < query.length) {
      double last = component(stored, i);
      dotOfEven += query[i] * last;
      squaresOfEven += last * last;
    }
    double cosine = (dotOfEven + dotOfOdd) / (length * Math.sqrt(squaresOfEven + squaresOfOdd));
    // Clamp the cosine, because rounding errors can push it slightly outside [-1, 1].
    return Math.clamp(cosine, -1, 1);
  }

  private double distance(byte[] stored) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < query.length; i += 4) {
      double first = query[i] - component(stored, i);
      double second = query[i + 1] - component(stored, i + 1);
      double third = query[i + 2] - component(stored, i + 2);
      double fourth = query[i + 3] - component(stored, i + 3);
      a += first * first;
      b += second * second;
      c += third * third;
      d += fourth * fourth;
    }
    for (; i < query.length; i++) {
      double difference = query[i] - component(stored, i);
      a += difference * difference;
    }
    return Math.sqrt(a + b + c + d);
  }
}
