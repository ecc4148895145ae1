package io.quorate.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.FairLimit;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.config.ClientLimits;
import org.jspecify.annotations.Nullable;

/**
 * Limits one kind of resource that clients hold, such as watches, for each client and in total.
 * Each kind has its own limiter, so that it cannot use up the capacity for another. Thread-safe.
 */
public final class ClientLimiter {
  private static final int RETRY_AFTER_MS = 1000;
  private static final String TOTAL_CONNECTIONS =
      "listen.max_connections, memory.budget or ulimit -n";

  private final String resource;
  private final ClientLimits limits;
  private final String perClientSetting;
  private final String totalSetting;

  @GuardedBy("this")
  private final FairLimit held;

  /**
   * Creates a limiter. The names are for error messages.
   *
   * @param resource the plural name of what is counted
   */
  public ClientLimiter(
      String resource, ClientLimits limits, String perClientSetting, String totalSetting) {
    this.resource = resource;
    this.limits = limits;
    this.held = new FairLimit(limits.total());
    this.perClientSetting = perClientSetting;
    this.totalSetting = totalSetting;
  }

  /** Creates the limiter for the connections to one port. */
  public static ClientLimiter ofConnections(ClientLimits limits) {
    return new ClientLimiter(
        "connections", limits, "listen.max_connections_per_client", TOTAL_CONNECTIONS);
  }

  /** Creates a limiter for open calls, which only the heap limits. */
  public static ClientLimiter ofCalls(String calls, long affordable) {
    var limits = new ClientLimits(Integer.MAX_VALUE, Integer.MAX_VALUE).atMost(affordable);
    return new ClientLimiter(calls, limits, "memory.budget", "memory.budget");
  }

  /** Creates the limiter for gRPC health watches, which allows an address one per connection. */
  public static ClientLimiter ofHealthWatches(int maxConnections) {
    var limits = new ClientLimits(maxConnections, maxConnections * 5 / 4 + 1);
    return new ClientLimiter("health watches", limits, TOTAL_CONNECTIONS, TOTAL_CONNECTIONS);
  }

  /**
   * Counts a resource until the result is closed.
   *
   * @throws LimitExceededException if the client or the node has reached its limit
   */
  public Slot acquire(ClientKey client) {
    Slot slot = newSlot();
    slot.acquire(client);
    return slot;
  }

  /** Returns a slot that does not count yet. */
  public Slot newSlot() {
    return new Slot();
  }

  public synchronized int size() {
    return (int) held.used();
  }

  private synchronized void add(ClientKey client) {
    check(client, held.heldBy(client), limits.perClient(), perClientSetting);
    check("this node", held.used(), limits.total(), totalSetting);
    // Equal limits let one client, such as a proxy, use everything.
    if (limits.perClient() < limits.total() && !held.hasRoom(client, 1)) {
      throw new LimitExceededException(
          RETRY_AFTER_MS,
          "this node is close to its limit of %d %s, and %s already has %d; retry later, use another node, or raise %s"
              .formatted(limits.total(), resource, client, held.heldBy(client), totalSetting));
    }
    held.add(client, 1);
  }

  private synchronized void remove(ClientKey client) {
    held.add(client, -1);
  }

  private void check(Object owner, long count, int limit, String setting) {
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
    private @Nullable ClientKey owner;

    @GuardedBy("this")
    private boolean closed;

    private Slot() {}

    /**
     * Starts counting the resource, unless it already counts or is closed.
     *
     * @throws LimitExceededException if the client or the node has reached its limit
     */
    public synchronized void acquire(ClientKey client) {
      if (owner == null && !closed) {
        add(client);
        owner = client;
      }
    }

    /** Counts the resource toward another client, or throws if that client has no room for it. */
    public synchronized void transferTo(ClientKey client) {
      if (owner != null) {
        add(client);
        remove(owner);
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
