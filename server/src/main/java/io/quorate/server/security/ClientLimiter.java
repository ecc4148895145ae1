package io.quorate.server.security;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.config.ClientLimits;
import org.jspecify.annotations.Nullable;

/**
 * Limits one kind of resource that clients hold, such as watches, for each client and in total.
 * Each kind has its own limiter, so that it cannot use up the capacity for another. Thread-safe.
 */
public final class ClientLimiter {
  private static final int RETRY_AFTER_MS = 1000;

  private final String resource;
  private final ClientLimits limits;
  private final String perClientSetting;
  private final String totalSetting;

  @GuardedBy("this")
  private final Multiset<String> held = HashMultiset.create();

  /**
   * Creates a limiter. The names are for error messages.
   *
   * @param resource the plural name of what is counted
   */
  public ClientLimiter(
      String resource, ClientLimits limits, String perClientSetting, String totalSetting) {
    this.resource = resource;
    this.limits = limits;
    this.perClientSetting = perClientSetting;
    this.totalSetting = totalSetting;
  }

  /** Creates the limiter for the connections to one port. */
  public static ClientLimiter ofConnections(ClientLimits limits) {
    return new ClientLimiter(
        "connections", limits, "listen.max_connections_per_client", "listen.max_connections");
  }

  /**
   * Counts a resource until the result is closed.
   *
   * @throws LimitExceededException if the client or the node has reached its limit
   */
  public Authorizer.Registration acquire(String client) {
    Slot slot = newSlot();
    slot.acquire(client);
    return slot;
  }

  /** Returns a slot that does not count yet. */
  public Slot newSlot() {
    return new Slot();
  }

  public synchronized int size() {
    return held.size();
  }

  private synchronized void add(String client) {
    check(client, held.count(client), limits.perClient(), perClientSetting);
    check("this node", held.size(), limits.total(), totalSetting);
    held.add(client);
  }

  private synchronized void remove(String client) {
    held.remove(client);
  }

  private void check(String owner, int count, int limit, String setting) {
    if (count >= limit) {
      throw new LimitExceededException(
          RETRY_AFTER_MS,
          "%s has reached the limit of %d %s; retry later, use another node, or raise %s"
              .formatted(owner, limit, resource, setting));
    }
  }

  /** One resource, which can start and stop counting until it is closed. Thread-safe. */
  public final class Slot implements Authorizer.Registration {
    @GuardedBy("this")
    private @Nullable String owner;

    @GuardedBy("this")
    private boolean closed;

    private Slot() {}

    /**
     * Starts counting the resource, unless it already counts or is closed.
     *
     * @throws LimitExceededException if the client or the node has reached its limit
     */
    public synchronized void acquire(String client) {
      if (owner == null && !closed) {
        add(client);
        owner = client;
      }
    }

    /** Stops counting the resource until the next call of {@link #acquire}. */
    public synchronized void release() {
      if (owner != null) {
        remove(owner);
        owner = null;
      }
    }

    @Override
    public synchronized void close() {
      closed = true;
      release();
    }
  }
}
