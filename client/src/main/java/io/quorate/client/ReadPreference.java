package io.quorate.client;

import java.util.Arrays;
import java.util.Locale;

/**
 * Selects the node that serves a read. The primary is the leader; every other node that serves
 * reads, including learners and mirrors, is a secondary.
 *
 * <p>A client uses only the mirrors that are among its endpoints or in its {@linkplain
 * QuorateClientBuilder#region region}.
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
  NEAREST,
  /**
   * Reads from a node that is close to the client. This is the default.
   *
   * <p>The client prefers the members and mirrors in its {@linkplain QuorateClientBuilder#region
   * region}, and among them the leader. If its endpoints name only mirrors, it prefers those
   * mirrors. It reads as with {@link #PRIMARY_PREFERRED} if there is no such node, or if none of
   * them can serve the read at the requested consistency level.
   */
  LOCAL;

  /**
   * Parses a read preference, ignoring case.
   *
   * @param text the name of a constant with hyphens for underscores, such as {@code
   *     "primary-preferred"}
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
