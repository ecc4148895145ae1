package io.quorate.client.internal;

import java.util.concurrent.TimeUnit;

/*
 * This token bucket keeps retries from multiplying the load on a struggling cluster. Each call
 * adds 0.2 tokens, 10 tokens are added per second, and the bucket holds at most 256. Each retry
 * after a backoff costs one token.
 *
 * A call that gets no token does not fail; it backs off four times as long. During a failover of a
 * few seconds, 256 callers therefore get one fast retry each and then retry at most once per
 * second. More importantly, all waiting calls are retried at no cost as soon as a node pushes a
 * topology with the new leader or a node reconnects, so no call sits out its backoff after the
 * cluster has recovered.
 */
/** Limits the rate of retries with a token bucket. Confined to the event loop. */
final class RetryBudget {
  private static final double PER_CALL = 0.2;
  private static final double PER_SECOND = 10;
  private static final double MAX_TOKENS = 256;

  private double tokens = MAX_TOKENS;
  private long lastRefillNanos;

  RetryBudget(long now) {
    lastRefillNanos = now;
  }

  void onCall() {
    tokens = Math.min(MAX_TOKENS, tokens + PER_CALL);
  }

  boolean tryAcquire(long now) {
    tokens =
        Math.min(
            MAX_TOKENS,
            tokens + PER_SECOND * (now - lastRefillNanos) / TimeUnit.SECONDS.toNanos(1));
    lastRefillNanos = now;
    if (tokens < 1) {
      return false;
    }
    tokens -= 1;
    return true;
  }
}
