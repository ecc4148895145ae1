package io.quorate.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.BiConsumer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number and the age of connections that have not completed a TLS handshake. At the
 * limit, a new connection replaces the oldest one. Stalled handshakes therefore never fill the
 * port's connection limit, which would lock out clients and probes. Thread-safe.
 */
final class PendingHandshakes {
  private final int limit;
  private final Duration timeout;
  private final BiConsumer<EndPoint, String> onRefused;

  /** The connections, oldest first, with the tasks that close them at the timeout. */
  @GuardedBy("this")
  private final SequencedMap<EndPoint, Scheduler.Task> pending = new LinkedHashMap<>();

  /**
   * Creates an empty set.
   *
   * @param onRefused receives each connection before it is closed, with the reason
   */
  PendingHandshakes(int limit, Duration timeout, BiConsumer<EndPoint, String> onRefused) {
    this.limit = limit;
    this.timeout = timeout;
    this.onRefused = onRefused;
  }

  void add(EndPoint client, Scheduler scheduler) {
    EndPoint oldest = register(client, scheduler);
    if (oldest != null) {
      refuse(oldest, "more than " + limit + " TLS handshakes are in progress");
    }
  }

  /** Adds a connection, and returns the one that it replaces, if any. */
  private synchronized @Nullable EndPoint register(EndPoint client, Scheduler scheduler) {
    pending.put(client, scheduler.schedule(() -> expire(client), timeout));
    if (pending.size() > limit) {
      pending.keySet().stream().filter(it -> !it.isOpen()).toList().forEach(this::remove);
    }
    if (pending.size() <= limit) {
      return null;
    }
    EndPoint oldest = pending.firstEntry().getKey();
    remove(oldest);
    return oldest;
  }

  /** Stops tracking a connection, and returns whether it was still pending. */
  synchronized boolean remove(EndPoint client) {
    Scheduler.Task task = pending.remove(client);
    if (task != null) {
      task.cancel();
    }
    return task != null;
  }

  synchronized boolean contains(EndPoint client) {
    return pending.containsKey(client);
  }

  private void expire(EndPoint client) {
    if (remove(client) && client.isOpen()) {
      refuse(client, "the TLS handshake did not complete within " + timeout.toSeconds() + " s");
    }
  }

  private void refuse(EndPoint client, String reason) {
    onRefused.accept(client, reason);
    client.close();
  }
}
