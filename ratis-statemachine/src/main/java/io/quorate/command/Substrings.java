package io.quorate.command;

/**
 * Searches for substrings in linear time (Knuth, Morris and Pratt, 1977). {@link String#contains}
 * can take quadratic time, which the apply thread cannot afford.
 */
final class Substrings {
  private Substrings() {}

  static boolean contains(String text, String part) {
    if (part.length() > text.length()) {
      return false;
    }
    // fallback[i] is the length of the longest proper prefix of part[0..i] that is also its suffix.
    int[] fallback = new int[part.length()];
    for (int i = 1; i < part.length(); i++) {
      fallback[i] = advance(part, fallback, fallback[i - 1], part.charAt(i));
    }
    int matched = 0;
    for (int i = 0; i < text.length() && matched < part.length(); i++) {
      matched = advance(part, fallback, matched, text.charAt(i));
    }
    return matched == part.length();
  }

  private static int advance(String part, int[] fallback, int matched, char next) {
    int length = matched;
    while (length > 0 && part.charAt(length) != next) {
      length = fallback[length - 1];
    }
    return part.charAt(length) == next ? length + 1 : 0;
  }
}
