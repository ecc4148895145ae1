package io.quorate.client.internal;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.retry.Backoff;

/**
 * Decides which errors are retried and how long to wait before each retry. Confined to the event
 * loop.
 */
final class RetryPolicy {
  private final RetryBudget budget;
  private final Backoff backoff = new Backoff(5, 200);
  private final Backoff overloadBackoff = new Backoff(20, 1_000);

  RetryPolicy(long now) {
    budget = new RetryBudget(now);
  }

  /**
   * Returns whether a retry could succeed after this error. Even a write with an unknown outcome is
   * safe to retry, because the server deduplicates retries by their sequence number.
   */
  static boolean shouldRetry(Call call, ErrorCode code) {
    return switch (code) {
      case NOT_LEADER,
          UNAVAILABLE,
          OVERLOADED,
          TIMEOUT,
          LEADERSHIP_LOST,
          STALENESS_NOT_MET,
          DATA_CORRUPT ->
          true;
      case INTERNAL -> !call.isWrite();
      default -> false;
    };
  }

  /**
   * Adds tokens to the retry budget, the token bucket that limits retries, when a new call starts.
   */
  void onCall() {
    budget.onCall();
  }

  /**
   * Returns whether a request to a slow but responsive node may also be sent to another node. Doing
   * so costs one token of the retry budget.
   */
  boolean mayHedge(long now) {
    return budget.tryAcquire(now);
  }

  /**
   * Returns the backoff in nanoseconds, which is four times as long when the retry budget is
   * exhausted.
   */
  long delay(Call call, long now) {
    var delay = backoff.delay(call.retries++);
    return budget.tryAcquire(now) ? delay : 4 * delay;
  }

  /**
   * Returns the backoff for a call that could not be sent because no suitable node was connected.
   * Such a retry does not count against the retry budget, and the backoff ends early if a node
   * connects.
   */
  long delayWithoutNode(Call call) {
    return backoff.delay(call.retries++);
  }

  /**
   * Returns the delay that an overloaded node requested, plus a growing backoff with jitter so that
   * clients do not all retry at the same time.
   */
  long delayAfterOverload(Call call, long retryAfterNanos) {
    return retryAfterNanos
        + Backoff.jitter(Math.max(retryAfterNanos / 2, overloadBackoff.delay(call.retries++)));
  }
}
