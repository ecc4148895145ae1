package io.quorate.client.internal;

import io.quorate.client.Embedder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Embeds text by feature hashing: each word and each of its character trigrams is hashed to one
 * component of the vector. The output is stored in collections, so the algorithm must never change.
 */
public final class HashingEmbedder implements Embedder {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{Nd}]+");

  /** The combined weight of a word's trigrams, relative to the weight of the word itself. */
  private static final double TRIGRAM_WEIGHT = 0.5;

  private final int dimension;

  public HashingEmbedder(int dimension) {
    this.dimension = Ranges.between("dimension", dimension, 1, Ranges.MAX_DIMENSION);
  }

  @Override
  public List<float[]> embed(List<String> texts) {
    return texts.stream().map(this::vector).toList();
  }

  private float[] vector(String text) {
    // Keep the words sorted, because a floating-point sum depends on the order of its terms.
    Map<String, Integer> words = new TreeMap<>();
    for (var matcher = WORD.matcher(text.toLowerCase(Locale.ROOT)); matcher.find(); ) {
      words.merge(matcher.group(), 1, Integer::sum);
    }
    if (words.isEmpty()) {
      // Add a placeholder word, so that a text without words does not produce the zero vector.
      words.put("", 1);
    }
    var sum = new double[dimension];
    words.forEach((word, count) -> {
      // Give short words less weight: in most languages they are common and carry little
      // meaning.
      var weight = (1 + StrictMath.log(count)) * Math.min(1, (1 + word.length()) / 7.0);
      add(sum, word, weight);
      var padded = "<" + word + ">";
      for (var i = 0; i + 3 <= padded.length(); i++) {
        add(
            sum,
            padded.substring(i, i + 3),
            weight * TRIGRAM_WEIGHT / Math.sqrt(padded.length() - 2.0));
      }
    });
    var squares = 0.0;
    for (var component : sum) {
      squares += component * component;
    }
    var vector = new float[dimension];
    for (var i = 0; i < dimension; i++) {
      vector[i] = (float) (sum[i] / Math.sqrt(squares));
    }
    return vector;
  }

  private void add(double[] sum, String feature, double weight) {
    // Use the FNV-1a hash, because String.hashCode does not mix its bits well enough.
    var hash = 0xcbf29ce484222325L;
    for (var i = 0; i < feature.length(); i++) {
      hash = (hash ^ feature.charAt(i)) * 0x100000001b3L;
    }
    hash ^= hash >>> 32;
    sum[(int) Long.remainderUnsigned(hash, dimension)] += (hash >>> 63) == 0 ? weight : -weight;
  }
}
