package io.quorate.server.transport.http;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Caller;
import io.quorate.server.security.Authorizer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits the watches and lock waits on the HTTP port. Each occupies a connection for a long time,
 * so without a limit they could use up all connections and lock out health probes. Thread-safe.
 */
final class LongRequestLimiter {
  private final int maxTotal;

  /** The open requests by {@link Caller#limitKey}. */
  @GuardedBy("this")
  private final Multiset<String> open = HashMultiset.create();

  /** Creates a limiter that grants one client at most half of the total. */
  LongRequestLimiter(int maxTotal) {
    this.maxTotal = maxTotal;
  }

  /**
   * Counts a request until the result is closed.
   *
   * @throws HttpException with status 429 if the client or the node has reached its limit
   */
  synchronized Authorizer.Registration open(Caller caller) {
    String client = caller.limitKey();
    if (open.count(client) >= maxTotal / 2) {
      throw limitReached(client, maxTotal / 2);
    }
    if (open.size() >= maxTotal) {
      throw limitReached("this node", maxTotal);
    }
    open.add(client);
    AtomicBoolean closed = new AtomicBoolean();
    return () -> {
      if (!closed.getAndSet(true)) {
        release(client);
      }
    };
  }

  private synchronized void release(String client) {
    open.remove(client);
  }

  private static HttpException limitReached(String subject, int limit) {
    return new HttpException(
        429,
        ErrorCode.OVERLOADED,
        "%s has reached the limit of %d watches and lock waits over HTTP; watch a prefix instead of many keys, or use another node"
            .formatted(subject, limit),
        Map.of("Retry-After", "1", "Connection", "close"));
  }
}
