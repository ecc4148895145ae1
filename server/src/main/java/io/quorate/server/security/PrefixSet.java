package io.quorate.server.security;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** An immutable set of key prefixes. A lookup is one binary search. */
final class PrefixSet {
  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  /** The prefixes in key order. None of them starts with another. */
  private final ByteString[] prefixes;

  PrefixSet(Collection<ByteString> granted) {
    ByteString[] sorted = granted.stream().sorted(ORDER).toArray(ByteString[]::new);
    int count = 0;
    for (ByteString prefix : sorted) {
      if (count == 0 || !prefix.startsWith(sorted[count - 1])) {
        sorted[count++] = prefix;
      }
    }
    this.prefixes = Arrays.copyOf(sorted, count);
  }

  boolean isEmpty() {
    return prefixes.length == 0;
  }

  /** Returns the prefix that the key starts with, or null if there is none. */
  @Nullable ByteString prefixOf(ByteString key) {
    int found = Arrays.binarySearch(prefixes, key, ORDER);
    int floor = found >= 0 ? found : -found - 2;
    return floor >= 0 && key.startsWith(prefixes[floor]) ? prefixes[floor] : null;
  }

  /**
   * Returns the lowest key above all keys with this prefix. The result is empty if there is no such
   * key, which is the case if the prefix is empty or consists of 0xFF bytes.
   */
  static ByteString end(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xFF) {
        byte[] end = prefix.substring(0, last + 1).toByteArray();
        end[last]++;
        return ByteString.copyFrom(end);
      }
    }
    return ByteString.EMPTY;
  }
}
