package io.quorate.server.request.read;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.quorate.command.Bytes;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.storage.state.StateAccess;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshots that paginated scans have pinned, so that all pages of a scan see the same
 * data.
 *
 * <p>A pinned snapshot keeps old record versions on disk, so the number of snapshots and their idle
 * time are limited. When the table is full, it evicts a finished scan, or else a scan of the client
 * that has the most. It prefers the least recently used scan that never requested a second page.
 * All snapshots are dropped when the local state is replaced. Thread-safe.
 */
final class ScanCursorTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScanCursorTable.class);

  /**
   * How long the snapshot of a finished scan is kept, in case the client requests the last page
   * again.
   */
  private static final Duration FINISHED_IDLE_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

  private final StateAccess state;
  private final String self;
  private final CursorLimits limits;
  private final LongSupplier nanoTime;
  private final SecureRandom random = new SecureRandom();
  private final Map<Long, Pin> pins = new HashMap<>(); // guarded by this
  private final BackgroundTask timer = new BackgroundTask("quorate-scan-expiry", this::sweep);

  ScanCursorTable(StateAccess state, String self, CursorLimits limits, LongSupplier nanoTime) {
    this.state = state;
    this.self = self;
    this.limits = limits;
    this.nanoTime = nanoTime;
  }

  /**
   * Keeps the given snapshot open for the later pages of a scan, and takes ownership of it. If too
   * many snapshots are open, another scan's snapshot is evicted.
   */
  Pin pin(StateView view, long generation, ResponseHeader header, Caller owner) {
    sweep();
    Pin pin;
    Optional<Pin> evicted = Optional.empty();
    synchronized (this) {
      if (pins.size() >= limits.maxCursors()) {
        Multiset<ClientKey> held = HashMultiset.create(List.of(owner.client()));
        pins.values().forEach(old -> held.add(old.owner.client()));
        evicted =
            pins.values().stream()
                .min(
                    Comparator.comparing((Pin old) -> !old.finished)
                        .thenComparingInt(old -> -held.count(old.owner.client()))
                        .thenComparing(old -> old.continued)
                        .thenComparing((one, other) -> Long.signum(one.lastUsed - other.lastUsed)));
        evicted.ifPresent(old -> pins.remove(old.id));
      }
      long id;
      do {
        id = random.nextLong();
      } while (id == 0 || pins.containsKey(id));
      pin = new Pin(id, view, generation, header, owner);
      pins.put(id, pin);
    }
    timer.wakeIn(SWEEP_INTERVAL);
    evicted.ifPresent(this::closeQuietly);
    return pin;
  }

  /** Returns the pinned snapshot that a page token refers to, or throws {@code PAGE_EXPIRED}. */
  Pin find(PageToken token) {
    if (!state.isReadable(token.generation())) {
      throw expired("this node's state was replaced after the scan started");
    }
    sweep();
    synchronized (this) {
      Pin pin = pins.get(token.pin());
      if (pin == null) {
        throw expired(
            "the scan's snapshot was released: the scan finished, was idle for "
                + limits.idleTimeout().toSeconds()
                + " s, or was evicted by newer scans (the limit is "
                + limits.maxCursors()
                + ")");
      }
      return pin;
    }
  }

  /**
   * Releases the snapshot of a scan that the client does not want to continue. Does nothing if this
   * node does not hold that snapshot.
   */
  void release(PageToken token) {
    Pin pin;
    synchronized (this) {
      pin = token.node().equals(self) ? pins.get(token.pin()) : null;
    }
    if (pin != null) {
      pin.close();
    }
  }

  synchronized int size() {
    return pins.size();
  }

  /**
   * Releases the snapshots of scans that have been idle for too long. Also releases snapshots that
   * became invalid because this node's database was replaced, for example by a copy from another
   * node.
   */
  void sweep() {
    List<Pin> expiredPins = new ArrayList<>();
    synchronized (this) {
      for (Pin pin : pins.values()) {
        if (pin.isExpired()) {
          expiredPins.add(pin);
        }
      }
    }
    expiredPins.forEach(this::closeQuietly);
    if (size() > 0) {
      timer.wakeIn(SWEEP_INTERVAL);
    }
  }

  private void closeQuietly(Pin pin) {
    try {
      pin.close();
    } catch (RuntimeException e) {
      // Only log the failure, so that the other snapshots are still released.
      LOG.warn("failed to close a pinned scan snapshot", e);
    }
  }

  @Override
  public void close() {
    timer.close();
    List<Pin> all;
    synchronized (this) {
      all = List.copyOf(pins.values());
    }
    all.forEach(this::closeQuietly);
  }

  static RequestException expired(String reason) {
    return RequestException.of(
        ErrorCode.PAGE_EXPIRED, Outcome.NOT_APPLIED, reason + "; start the scan again");
  }

  /** The snapshot that is kept open for one paginated scan. Its pages are read one at a time. */
  final class Pin implements AutoCloseable {
    private final long id;
    private final long generation;
    private final ResponseHeader header;
    private final Caller owner;
    private final StateView view;
    private boolean reading; // guarded by this
    private boolean closed; // guarded by this
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null); // guarded by this
    private volatile long lastUsed = nanoTime.getAsLong();
    private volatile boolean continued;
    private volatile boolean finished;

    private Pin(long id, StateView view, long generation, ResponseHeader header, Caller owner) {
      this.id = id;
      this.owner = owner;
      this.view = view;
      this.generation = generation;
      this.header = header;
    }

    /**
     * Returns the response header of the scan's first page. Later pages reuse it, because they are
     * read from the same snapshot.
     */
    ResponseHeader header() {
      return header;
    }

    Caller owner() {
      return owner;
    }

    PageToken token(ScanRange range, Bytes resume) {
      return new PageToken(id, generation, self, range.hash(), resume);
    }

    /**
     * Runs a page read after the earlier ones have completed, so that a scan never occupies more
     * than one thread, even if the client retries pages.
     */
    synchronized <T> CompletableFuture<T> runSerially(Supplier<CompletableFuture<T>> page) {
      CompletableFuture<T> next = last.thenCompose(_ -> page.get());
      // Discard the result, so that this field does not keep a whole page of records in memory.
      last = next.handle((_, _) -> true);
      return next;
    }

    /** Runs a query on the snapshot, or throws {@code PAGE_EXPIRED} if the snapshot has expired. */
    <T> T read(Function<StateView, T> query) {
      if (isExpired() || !setReading(true)) {
        close();
        throw expired(
            "the scan's snapshot was released: this node's state was replaced, or the scan was"
                + " idle for "
                + limits.idleTimeout().toSeconds()
                + " s");
      }
      continued = true;
      try {
        return query.apply(view);
      } finally {
        if (!setReading(false)) {
          close();
        }
      }
    }

    /** Returns whether the scan is still open. */
    private synchronized boolean setReading(boolean now) {
      lastUsed = nanoTime.getAsLong();
      reading = now && !closed;
      return !closed;
    }

    /**
     * Marks the scan as finished. Its snapshot stays open briefly, so that the client can request
     * the last page again if the reply is lost.
     */
    void markFinished() {
      finished = true;
    }

    private boolean isExpired() {
      long idleNanos = limits.idleTimeout().toNanos();
      return nanoTime.getAsLong() - lastUsed
              >= (finished ? Math.min(idleNanos, FINISHED_IDLE_TIMEOUT.toNanos()) : idleNanos)
          || !state.isReadable(generation);
    }

    @Override
    public void close() {
      synchronized (ScanCursorTable.this) {
        pins.remove(id);
      }
      synchronized (this) {
        closed = true;
        if (reading) {
          // The reader may be waiting for the caller's time slice, so it closes the view itself.
          return;
        }
      }
      view.close();
    }
  }
}
