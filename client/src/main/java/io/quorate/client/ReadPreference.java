package io.quorate.client;

import java.util.Arrays;
import java.util.Locale;

/**
 * Selects the node that serves a read. The primary is the leader; every other node that serves
 * reads, including learners, is a secondary.
 */
public enum ReadPreference {
  /** Reads only from the leader. */
  PRIMARY,
  /** Reads from the leader, or from another node while the leader is unknown or unresponsive. */
  PRIMARY_PREFERRED,
  /** Distributes reads across the secondaries, and never reads from the leader. */
  SECONDARY,
  /** Distributes reads across the secondaries, and reads from the leader if none is available. */
  SECONDARY_PREFERRED,
  /** Reads from the node with the lowest measured round-trip time, which may be the leader. */
  NEAREST;

  /**
   * Parses a read preference, ignoring case.
   *
   * @param text the name of a constant with hyphens for underscores, such as {@code
   *     "primary-preferred"}
   * @return the read preference
   * @throws IllegalArgumentException if the name is unknown; the message suggests the closest one
   */
  public static ReadPreference parse(String text) {
    for (var preference : values()) {
      if (preference.toString().equals(text.toLowerCase(Locale.ROOT))) {
        return preference;
      }
    }
    throw UnknownNameErrors.exception(
        "preference", text, Arrays.stream(values()).map(ReadPreference::toString).toList());
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
