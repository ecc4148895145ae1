package io.quorate.client;

import static io.quorate.client.internal.Ranges.atLeast;

import io.quorate.client.internal.WrappedValue;

/** Holds the limits that each node applies to one user. Start from {@link #DEFAULT}. Immutable. */
public final class UserLimits extends WrappedValue {
  /** The limits of a user to whom each node applies its own defaults. */
  public static final UserLimits DEFAULT =
      new UserLimits(io.quorate.proto.v1.UserLimits.newBuilder());

  private UserLimits(io.quorate.proto.v1.UserLimits.Builder message) {
    super(message.build());
  }

  private io.quorate.proto.v1.UserLimits message() {
    return (io.quorate.proto.v1.UserLimits) content;
  }

  /**
   * Returns a copy with the given maximum sustained request rate.
   *
   * @param requestsPerSecond at least 1, or 0 for the node's {@code auth.requests_per_second}
   */
  public UserLimits withRequestsPerSecond(int requestsPerSecond) {
    atLeast("requestsPerSecond", requestsPerSecond, 0);
    return new UserLimits(message().toBuilder().setRequestsPerSecond(requestsPerSecond));
  }

  /**
   * Returns a copy with the given maximum number of concurrent streams, calls and HTTP requests.
   *
   * @param maxStreams at least 1, or 0 for the node's {@code auth.max_streams}
   */
  public UserLimits withMaxStreams(int maxStreams) {
    return new UserLimits(
        message().toBuilder().setMaxStreams(atLeast("maxStreams", maxStreams, 0)));
  }

  /** Returns the maximum sustained request rate; 0 for the node's default. */
  public int requestsPerSecond() {
    return message().getRequestsPerSecond();
  }

  /** Returns the maximum number of concurrent streams; 0 for the node's default. */
  public int maxStreams() {
    return message().getMaxStreams();
  }
}
