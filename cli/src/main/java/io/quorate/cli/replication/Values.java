package io.quorate.cli.replication;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Formats measurements for output. A negative value means that the measurement is unknown. */
final class Values {
  private Values() {}

  static @Nullable Long orNull(long value) {
    return value < 0 ? null : value;
  }

  static @Nullable Long orNull(OptionalLong value) {
    return value.isPresent() ? value.getAsLong() : null;
  }

  /**
   * Converts a Unix timestamp from milliseconds to seconds. Returns null if the timestamp is
   * unknown.
   */
  static @Nullable Long seconds(long ms) {
    return ms < 0 ? null : ms / 1000;
  }

  static String text(long value) {
    return value < 0 ? "?" : Long.toString(value);
  }

  static String time(long ms) {
    return ms < 0 ? "?" : ms < 10_000 ? ms + "ms" : ms / 1000 + "s";
  }
}
