package io.quorate.server.request.watch;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
import java.util.concurrent.atomic.AtomicBoolean;

/** Limits the open watches of each connection, of each client and of the node. Thread-safe. */
final class WatchLimiter {
  private static final int RETRY_MS = 1000;

  private final NodeConfig.Watch limits;

  @GuardedBy("this")
  private final Multiset<String> connections = HashMultiset.create();

  @GuardedBy("this")
  private final Multiset<String> clients = HashMultiset.create();

  WatchLimiter(NodeConfig.Watch limits) {
    this.limits = limits;
  }

  /**
   * Counts a watch until the result is run, which may happen more than once.
   *
   * @throws RequestException OVERLOADED if a limit has been reached
   */
  synchronized Runnable acquire(Caller caller) {
    String connection = caller.name();
    String client = caller.limitKey();
    // The node's own watches, which serve the waiters of locks, belong to many clients.
    if (caller.origin() != Caller.Origin.SELF) {
      check(
          "this connection",
          connections.count(connection),
          limits.maxPerConnection(),
          "watch.max_per_connection");
      check(client, clients.count(client), limits.maxPerClient(), "watch.max_per_client");
    }
    check("this node", connections.size(), limits.maxPerNode(), "watch.max_per_node");
    connections.add(connection);
    clients.add(client);
    var released = new AtomicBoolean();
    return () -> {
      if (released.compareAndSet(false, true)) {
        release(connection, client);
      }
    };
  }

  private synchronized void release(String connection, String client) {
    connections.remove(connection);
    clients.remove(client);
  }

  synchronized int open() {
    return connections.size();
  }

  private static void check(String owner, int open, int limit, String setting) {
    if (open >= limit) {
      throw RequestException.overloaded(
          RETRY_MS,
          "%s has reached the limit of %d open watches; close some, watch a prefix instead of many keys, or raise %s"
              .formatted(owner, limit, setting));
    }
  }
}
