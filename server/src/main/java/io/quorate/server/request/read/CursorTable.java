package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.engine.View;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Evidence;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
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
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The states that scans have pinned: at most so many, each for a while since its last page, all
 * dropped when the state is replaced. What is pinned keeps old versions on disk, hence the bounds.
 * When there are too many, one gives way: first one of which no second page was asked for, and of
 * those the one that has rested longest. Any thread.
 */
final class CursorTable implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CursorTable.class);

  /** The last page may have to be asked for again. */
  private static final Duration REST_AFTER_LAST = Duration.ofSeconds(5);

  private static final Comparator<Pin> FIRST_TO_GO =
      Comparator.comparing((Pin pin) -> pin.continued && !pin.finished)
          .thenComparing((one, other) -> Long.signum(one.lastUsed - other.lastUsed));

  private final StateAccess replica;
  private final String self;
  private final CursorLimits bounds;
  private final LongSupplier nanoTime;
  private final SecureRandom random = new SecureRandom();
  private final Map<Long, Pin> pins = new HashMap<>(); // guarded by this
  private final ScheduledExecutorService timer = NodeThreads.scheduler("quorate-pages");

  CursorTable(StateAccess replica, String self, CursorLimits bounds, LongSupplier nanoTime) {
    this.replica = replica;
    this.self = self;
    this.bounds = bounds;
    this.nanoTime = nanoTime;
    var _ = timer.scheduleWithFixedDelay(this::sweep, 1, 1, TimeUnit.SECONDS);
  }

  /** Takes the view over. */
  Pin pin(View view, long generation, Evidence evidence) {
    sweep();
    Pin pin;
    Optional<Pin> oldest = Optional.empty();
    synchronized (this) {
      if (pins.size() >= bounds.most()) {
        oldest = pins.values().stream().min(FIRST_TO_GO);
        oldest.ifPresent(old -> pins.remove(old.id));
      }
      long id;
      do {
        id = random.nextLong();
      } while (id == 0 || pins.containsKey(id));
      pin = new Pin(id, view, generation, evidence);
      pins.put(id, pin);
    }
    oldest.ifPresent(this::closeQuietly);
    return pin;
  }

  /** Throws PAGE_EXPIRED. */
  Pin find(PageToken token) {
    if (!token.node().equals(self)) {
      throw expired("the scan is pinned on another node");
    }
    if (token.generation() != replica.generation()) {
      throw expired("this node's state was replaced since");
    }
    sweep();
    synchronized (this) {
      Pin pin = pins.get(token.pin());
      if (pin == null) {
        throw expired(
            "the scan is not pinned any more: it ended, rested for "
                + bounds.rest().toSeconds()
                + " s, or gave way to newer ones ("
                + bounds.most()
                + " at a time)");
      }
      return pin;
    }
  }

  /** The scan goes no further. Nothing if it is not pinned here. */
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

  /** Drops what is overdue or of a replaced state. */
  void sweep() {
    List<Pin> due = new ArrayList<>();
    synchronized (this) {
      for (Pin pin : pins.values()) {
        if (pin.isOver()) {
          due.add(pin);
        }
      }
    }
    due.forEach(this::closeQuietly);
  }

  private void closeQuietly(Pin pin) {
    try {
      pin.close();
    } catch (RuntimeException e) { // the timer would stop without a word
      LOG.warn("closing a pinned state failed", e);
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    List<Pin> all;
    synchronized (this) {
      all = List.copyOf(pins.values());
    }
    all.forEach(this::closeQuietly);
  }

  static RequestException expired(String why) {
    return RequestException.of(
        ErrorCode.PAGE_EXPIRED, Outcome.NOT_APPLIED, why + "; start the scan again");
  }

  /** A pinned state. One page at a time is read from it; another one waits. */
  final class Pin implements AutoCloseable {
    private final long id;
    private final long generation;
    private final Evidence evidence;
    private final Object reading = new Object();
    private @Nullable View view; // guarded by reading
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null); // by this
    private volatile long lastUsed = nanoTime.getAsLong();
    private volatile boolean continued;
    private volatile boolean finished;

    private Pin(long id, View view, long generation, Evidence evidence) {
      this.id = id;
      this.view = view;
      this.generation = generation;
      this.evidence = evidence;
    }

    /** Of the first page: later ones are of the same state. */
    Evidence evidence() {
      return evidence;
    }

    PageToken token(ScanRange range, Bytes resume) {
      return new PageToken(id, generation, self, range.hash(), resume);
    }

    /**
     * Runs it once those before it are done, so that the pages of one scan, retried ones too, never
     * take more than one thread.
     */
    synchronized <T> CompletableFuture<T> inTurn(Supplier<T> page, Executor threads) {
      CompletableFuture<T> next = last.handleAsync((_, _) -> page.get(), threads);
      last = next.handle((_, _) -> true); // a page must not stay here until the next one
      return next;
    }

    /** Throws PAGE_EXPIRED when it is over. */
    <T> T read(Function<View, T> query) {
      synchronized (reading) {
        if (view == null || isOver()) {
          close();
          throw expired(
              "the pinned state is gone: it was replaced, or rested for "
                  + bounds.rest().toSeconds()
                  + " s");
        }
        continued = true;
        lastUsed = nanoTime.getAsLong();
        T answer = query.apply(view);
        lastUsed = nanoTime.getAsLong();
        return answer;
      }
    }

    /** The last page was read: it is kept for a moment, in case the reply is lost. */
    void finished() {
      finished = true;
    }

    private boolean isOver() {
      long rest = bounds.rest().toNanos();
      return nanoTime.getAsLong() - lastUsed
              >= (finished ? Math.min(rest, REST_AFTER_LAST.toNanos()) : rest)
          || generation != replica.generation();
    }

    @Override
    public void close() {
      synchronized (CursorTable.this) {
        pins.remove(id);
      }
      synchronized (reading) {
        if (view != null) {
          view.close();
          view = null;
        }
      }
    }
  }
}
