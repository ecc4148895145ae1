package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.Metric;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * How near stored vectors are to one that is searched for. Sums are made of doubles in a fixed
 * order, so that every processor comes to the same scores. The four sums of each loop do not wait
 * for each other.
 */
final class Similarity {
  private static final VarHandle NUMBERS =
      MethodHandles.byteArrayViewVarHandle(float[].class, ByteOrder.LITTLE_ENDIAN);

  private final Metric metric;
  private final float[] vector;
  private final double[] wanted;
  private final double length;

  Similarity(Metric metric, float[] vector) {
    this.metric = metric;
    this.vector = vector;
    this.wanted = new double[vector.length];
    Arrays.setAll(wanted, i -> vector[i]);
    this.length = Math.sqrt(squares(vector));
  }

  static float[] numbers(List<Float> vector) {
    float[] numbers = new float[vector.size()];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = vector.get(i);
    }
    return numbers;
  }

  static float[] numbers(Bytes stored) {
    float[] numbers = new float[stored.size() / 4];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = number(stored.array(), i);
    }
    return numbers;
  }

  /** As it is stored. */
  static Bytes store(float[] vector) {
    byte[] stored = new byte[4 * vector.length];
    for (int i = 0; i < vector.length; i++) {
      NUMBERS.set(stored, 4 * i, vector[i]);
    }
    return Bytes.wrap(stored);
  }

  private static float number(byte[] stored, int place) {
    return (float) NUMBERS.get(stored, 4 * place);
  }

  /**
   * All that counts of a vector. For cosine that is its direction, with length 1, so that those
   * that only differ in length are equal.
   */
  static float[] essence(Metric metric, float[] vector) {
    if (metric != Metric.COSINE) {
      return vector;
    }
    double length = Math.sqrt(squares(vector));
    float[] direction = new float[vector.length];
    for (int i = 0; i < vector.length; i++) {
      direction[i] = (float) (vector[i] / length) + 0.0f; // not -0.0
    }
    return direction;
  }

  /** So short that its direction is noise. */
  static boolean isNearlyZero(float[] vector) {
    return squares(vector) < Float.MIN_NORMAL;
  }

  /** Whether all of its numbers are: their squares are far too small to overflow a double. */
  static boolean isFinite(float[] vector) {
    return Double.isFinite(squares(vector));
  }

  private static double squares(float[] vector) {
    double squares = 0;
    for (float each : vector) {
      squares += (double) each * each;
    }
    return squares;
  }

  /** What an index is to look for. */
  float[] essence() {
    return essence(metric, vector);
  }

  /** Higher is nearer. */
  double score(Bytes stored) {
    double score =
        switch (metric) {
          case COSINE -> cosine(stored.array());
          case DOT -> dot(stored.array());
          case EUCLIDEAN -> -distance(stored.array());
          case UNRECOGNIZED -> throw new IllegalStateException("a collection of an unknown metric");
        };
    return score + 0.0; // not -0.0, which sorts before 0.0
  }

  /** Lower is nearer. */
  double distance(double score) {
    return metric == Metric.COSINE ? 1 - score : 0 - score;
  }

  private double dot(byte[] stored) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < wanted.length; i += 4) {
      a += wanted[i] * number(stored, i);
      b += wanted[i + 1] * number(stored, i + 1);
      c += wanted[i + 2] * number(stored, i + 2);
      d += wanted[i + 3] * number(stored, i + 3);
    }
    for (; i < wanted.length; i++) {
      a += wanted[i] * number(stored, i);
    }
    return a + b + c + d;
  }

  private double cosine(byte[] stored) {
    double dotOfEven = 0;
    double dotOfOdd = 0;
    double squaresOfEven = 0;
    double squaresOfOdd = 0;
    int i = 0;
    for (; i + 1 < wanted.length; i += 2) {
      double even = number(stored, i);
      double odd = number(stored, i + 1);
      dotOfEven += wanted[i] * even;
      dotOfOdd += wanted[i + 1] * odd;
      squaresOfEven += even * even;
      squaresOfOdd += odd * odd;
    }
    if (i < wanted.length) {
      double last = number(stored, i);
      dotOfEven += wanted[i] * last;
      squaresOfEven += last * last;
    }
    double cosine = (dotOfEven + dotOfOdd) / (length * Math.sqrt(squaresOfEven + squaresOfOdd));
    return Math.clamp(cosine, -1, 1); // of equal vectors it may come out a little above
  }

  private double distance(byte[] stored) {
    double a = 0;
    double b = 0;
    double c = 0;
    double d = 0;
    int i = 0;
    for (; i + 3 < wanted.length; i += 4) {
      double first = wanted[i] - number(stored, i);
      double second = wanted[i + 1] - number(stored, i + 1);
      double third = wanted[i + 2] - number(stored, i + 2);
      double fourth = wanted[i + 3] - number(stored, i + 3);
      a += first * first;
      b += second * second;
      c += third * third;
      d += fourth * fourth;
    }
    for (; i < wanted.length; i++) {
      double difference = wanted[i] - number(stored, i);
      a += difference * difference;
    }
    return Math.sqrt(a + b + c + d);
  }
}
