package io.quorate.server.api;

/**
 * Signals {@code OVERLOADED} because a configured limit was reached on a healthy node. HTTP reports
 * it with status 429, because 503 would make load balancers avoid the node.
 */
public final class LimitExceededException extends RequestException {
  private static final long serialVersionUID = 1;

  public LimitExceededException(int retryAfterMs, String message) {
    super(overloaded(retryAfterMs, message).error());
  }
}
