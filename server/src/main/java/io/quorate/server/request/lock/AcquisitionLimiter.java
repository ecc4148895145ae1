package io.quorate.server.request.lock;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;

/** Limits the concurrent lock requests of each client and of the node. Thread-safe. */
final class AcquisitionLimiter {
  static final int MAX_PER_CLIENT = 2_500;
  static final int MAX_PER_NODE = 10_000;
  private static final int RETRY_AFTER_MS = 100;

  @GuardedBy("this")
  private final Multiset<String> running = HashMultiset.create();

  /**
   * Counts a request until {@link #release} is called.
   *
   * @throws RequestException OVERLOADED if a limit has been reached
   */
  synchronized void acquire(Caller caller) {
    String client = caller.limitKey();
    check(client, running.count(client), MAX_PER_CLIENT);
    check("this node", running.size(), MAX_PER_NODE);
    running.add(client);
  }

  synchronized void release(Caller caller) {
    running.remove(caller.limitKey());
  }

  private static void check(String owner, int count, int limit) {
    if (count >= limit) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS,
          "%s has reached the limit of %d concurrent lock requests; retry later, or use another node"
              .formatted(owner, limit));
    }
  }
}
