package io.quorate.client;

/**
 * Holds the limits that each node applies to one user. Immutable.
 *
 * @param requestsPerSecond the maximum sustained request rate; 0 for the node's {@code
 *     auth.requests_per_second}
 * @param maxStreams the maximum number of concurrent streams, calls and HTTP requests; 0 for the
 *     node's {@code auth.max_streams}
 */
public record UserLimits(int requestsPerSecond, int maxStreams) {
  /** The limits of a user to whom each node applies its own defaults. */
  public static final UserLimits DEFAULT = new UserLimits(0, 0);

  /**
   * Creates the limits.
   *
   * @throws IllegalArgumentException if a limit is negative
   */
  public UserLimits {
    if (requestsPerSecond < 0 || maxStreams < 0) {
      throw new IllegalArgumentException(
          "limits must not be negative; found " + Math.min(requestsPerSecond, maxStreams));
    }
  }
}
