package io.quorate.server.security;

import io.quorate.proto.v1.AuthUser;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.RequestException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** Limits the request rate and the concurrent calls of each user on this node. Thread-safe. */
final class UserLimiter {
  private static final int CONCURRENCY_RETRY_MS = 100;

  private record Usage(RateLimit requests, AtomicInteger calls, AtomicInteger watches) {}

  final LongAdder rejections = new LongAdder();

  private final int defaultRequestsPerSecond;
  private final int defaultMaxStreams;
  private final Map<String, Usage> users = new ConcurrentHashMap<>();

  UserLimiter(int defaultRequestsPerSecond, int defaultMaxStreams) {
    this.defaultRequestsPerSecond = defaultRequestsPerSecond;
    this.defaultMaxStreams = defaultMaxStreams;
  }

  /** Counts one request, or throws OVERLOADED if the user has exceeded the rate limit. */
  void countRequest(AuthUser user) {
    long limit = limit(user.getLimits().getRequestsPerSecond(), defaultRequestsPerSecond);
    long waitNanos = limit == 0 ? 0 : usage(user).requests.tryAcquire(limit);
    if (waitNanos > 0) {
      throw reject(user, limit + " requests per second", (int) Math.ceilDiv(waitNanos, 1_000_000L));
    }
  }

  /** Counts an open call until the result is closed, or throws OVERLOADED if there are too many. */
  Authorizer.Registration openCall(AuthUser user) {
    return open(user, usage(user).calls, "concurrent streams and calls");
  }

  /** Counts a watch apart from the calls, so that watches cannot block locks and their leases. */
  Authorizer.Registration openWatch(AuthUser user) {
    return open(user, usage(user).watches, "open watches");
  }

  private Authorizer.Registration open(AuthUser user, AtomicInteger calls, String kind) {
    long limit = limit(user.getLimits().getMaxStreams(), defaultMaxStreams);
    if (calls.incrementAndGet() > limit && limit > 0) {
      calls.decrementAndGet();
      throw reject(user, limit + " " + kind, CONCURRENCY_RETRY_MS);
    }
    var closed = new AtomicBoolean();
    return () -> {
      if (closed.compareAndSet(false, true)) {
        calls.decrementAndGet();
      }
    };
  }

  /** Discards the counters of deleted users. */
  void retain(Predicate<String> exists) {
    users.keySet().removeIf(exists.negate());
  }

  private Usage usage(AuthUser user) {
    return users.computeIfAbsent(
        user.getName(), _ -> new Usage(new RateLimit(), new AtomicInteger(), new AtomicInteger()));
  }

  private static long limit(int ofUser, int ofNode) {
    return Integer.toUnsignedLong(ofUser == 0 ? ofNode : ofUser);
  }

  private RequestException reject(AuthUser user, String limit, int retryAfterMs) {
    rejections.increment();
    return new LimitExceededException(
        retryAfterMs,
        "user %s has reached the limit of %s on this node; retry in %d ms"
            .formatted(user.getName(), limit, retryAfterMs));
  }
}
