package io.quorate.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the command, option or setting that a mistyped name probably meant. Thread-safe. */
public final class SpellingSuggestions {
  private static final int MIN_LENGTH = 3;
  private static final int NOT_CLOSE = Integer.MAX_VALUE;

  private SpellingSuggestions() {}

  /**
   * Returns the known name that is closest to {@code typed}, ignoring case, or empty if none is
   * close. A name is close if {@code typed} is its last dotted part, differs from it by a typo, or
   * is a prefix of it, in that order of preference.
   */
  public static Optional<String> closest(String typed, Collection<String> known) {
    return known.stream()
        .filter(name -> rank(typed, name) != NOT_CLOSE)
        .min(
            Comparator.<String>comparingInt(name -> rank(typed, name))
                .thenComparing(Comparator.naturalOrder()));
  }

  /** Returns {@code "; did you mean 'put'?"}, or an empty string if no known name is close. */
  public static String hint(String typed, Collection<String> known) {
    return closest(typed, known).map(name -> "; did you mean '" + name + "'?").orElse("");
  }

  private static int rank(String typedName, String knownName) {
    String typed = typedName.toLowerCase(Locale.ROOT);
    String name = knownName.toLowerCase(Locale.ROOT);
    if (name.equals(typed) || name.endsWith("." + typed)) {
      return 0;
    }
    // Shared leading parts, such as "replication." or "--", do not make two names similar.
    int shared = sharedParts(typed, name);
    typed = typed.substring(shared);
    name = name.substring(shared);
    int length = Math.max(typed.length(), name.length());
    int allowedEdits = Math.min(2, length / MIN_LENGTH);
    if (Math.abs(typed.length() - name.length()) <= allowedEdits) {
      int edits = edits(typed, name);
      if (edits <= allowedEdits) {
        return edits;
      }
    }
    return typed.length() >= MIN_LENGTH && name.startsWith(typed) ? 3 : NOT_CLOSE;
  }

  /** Returns the length of the longest common prefix that ends with a separator. */
  private static int sharedParts(String a, String b) {
    int length = 0;
    for (int i = 0; i < Math.min(a.length(), b.length()) && a.charAt(i) == b.charAt(i); i++) {
      if ("._-".indexOf(a.charAt(i)) >= 0) {
        length = i + 1;
      }
    }
    return length;
  }

  /** Returns the optimal string alignment distance (Damerau 1964): a transposition is one edit. */
  private static int edits(String a, String b) {
    int[][] d = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        if (i == 0 || j == 0) {
          d[i][j] = i + j;
          continue;
        }
        int substitution = d[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        d[i][j] = Math.min(substitution, 1 + Math.min(d[i - 1][j], d[i][j - 1]));
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          d[i][j] = Math.min(d[i][j], d[i - 2][j - 2] + 1);
        }
      }
    }
    return d[a.length()][b.length()];
  }
}
