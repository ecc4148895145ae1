package io.quorate.server.concurrent;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.ClientKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** A semaphore whose waiting clients take turns. Thread-safe; never blocks. */
public final class FairSemaphore {
  private final IntSupplier permits;
  private final int permitsPerClient;

  @GuardedBy("this")
  private final FairQueue<Permit> waiting = new FairQueue<>();

  @GuardedBy("this")
  private final Multiset<ClientKey> holders = HashMultiset.create();

  @GuardedBy("this")
  private long requests;

  /**
   * Creates a semaphore.
   *
   * @param permits returns the current number of permits; called with this object's lock held
   */
  public FairSemaphore(IntSupplier permits, int permitsPerClient) {
    this.permits = permits;
    this.permitsPerClient = permitsPerClient;
  }

  /** Requests a permit, which the caller must close even if it has not been granted. */
  public Permit request(ClientKey client) {
    Permit permit;
    synchronized (this) {
      permit = new Permit(client, requests++);
      waiting.add(permit);
    }
    grant();
    return permit;
  }

  private void grant() {
    for (Permit next = next(); next != null; next = next()) {
      next.granted.complete(null);
    }
  }

  private synchronized @Nullable Permit next() {
    Multiset<ClientKey> held = holders;
    Permit next =
        held.size() < permits.getAsInt()
            ? waiting.poll(waiter -> held.count(waiter.client()) < permitsPerClient)
            : null;
    if (next != null) {
      held.add(next.client);
    }
    return next;
  }

  private synchronized void remove(Permit permit) {
    if (!permit.closed && !waiting.remove(permit)) {
      holders.remove(permit.client);
    }
    permit.closed = true;
  }

  /** A permit that has been requested. */
  public final class Permit implements FairQueue.Request, AutoCloseable {
    private final ClientKey client;
    private final long sequence;
    private final CompletableFuture<Void> granted = new CompletableFuture<>();
    private boolean closed;

    private Permit(ClientKey client, long sequence) {
      this.client = client;
      this.sequence = sequence;
    }

    /**
     * Returns a future that completes on another holder's thread, so its actions must not block.
     */
    public CompletableFuture<Void> granted() {
      return granted;
    }

    @Override
    public ClientKey client() {
      return client;
    }

    @Override
    public long sequence() {
      return sequence;
    }

    /** Releases the permit or withdraws the request. Idempotent. */
    @Override
    public void close() {
      remove(this);
      grant();
    }
  }
}
