package io.quorate.client.internal;

import io.quorate.client.Embedder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Feature hashing: each word, and each three letters of one, add to some number of the vector. What
 * it makes of a text is kept in collections, so it never changes.
 */
public final class HashingEmbedder implements Embedder {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{Nd}]+");

  /** Of all parts of a word together, beside the word itself. */
  private static final double PARTS = 0.5;

  private final int dimension;

  public HashingEmbedder(int dimension) {
    if (dimension < 1) {
      throw new IllegalArgumentException("a vector has 1 to 4096 numbers; found " + dimension);
    }
    this.dimension = dimension;
  }

  @Override
  public List<float[]> embed(List<String> texts) {
    return texts.stream().map(this::vector).toList();
  }

  private float[] vector(String text) {
    Map<String, Integer> words = new TreeMap<>(); // sums depend on the order
    for (var found = WORD.matcher(text.toLowerCase(Locale.ROOT)); found.find(); ) {
      words.merge(found.group(), 1, Integer::sum);
    }
    if (words.isEmpty()) {
      words.put("", 1); // a vector must have a direction
    }
    var sum = new double[dimension];
    words.forEach(
        (word, times) -> {
          // The commonest words of most languages are short, and say little.
          var weight = (1 + StrictMath.log(times)) * Math.min(1, (1 + word.length()) / 7.0);
          add(sum, word, weight);
          var whole = "<" + word + ">";
          for (var i = 0; i + 3 <= whole.length(); i++) {
            add(sum, whole.substring(i, i + 3), weight * PARTS / Math.sqrt(whole.length() - 2.0));
          }
        });
    var squares = 0.0;
    for (var each : sum) {
      squares += each * each;
    }
    var vector = new float[dimension];
    for (var i = 0; i < dimension; i++) {
      vector[i] = (float) (sum[i] / Math.sqrt(squares));
    }
    return vector;
  }

  private void add(double[] sum, String feature, double weight) {
    var hash = 0xcbf29ce484222325L; // FNV-1a, which String.hashCode is too weak for
    for (var i = 0; i < feature.length(); i++) {
      hash = (hash ^ feature.charAt(i)) * 0x100000001b3L;
    }
    hash ^= hash >>> 32;
    sum[(int) Long.remainderUnsigned(hash, dimension)] += (hash >>> 63) == 0 ? weight : -weight;
  }
}
