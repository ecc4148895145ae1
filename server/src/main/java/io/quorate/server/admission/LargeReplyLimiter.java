package io.quorate.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.FairSemaphore;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Limits the memory outside the heap that holds large replies until they have been sent.
 *
 * <p>The size of a reply is not known in advance, so two that grow at once could wait for each
 * other. Clients therefore take turns to build them, and the one that is being built waits for
 * earlier ones to be sent. A client that reads too slowly meanwhile is disconnected. Thread-safe;
 * never blocks.
 */
public final class LargeReplyLimiter {
  /** The rate at which a client must read after its grace period, in bytes per millisecond. */
  private static final long MIN_BYTES_PER_MS = 20_000;

  private final long limit;
  private final Duration grace;
  private final FairSemaphore turns = new FairSemaphore(() -> 1, 1);

  /** The replies that are being sent too slowly, with the actions that disconnect their clients. */
  @GuardedBy("this")
  private final Map<Reservation, Runnable> overdue = new HashMap<>();

  @GuardedBy("this")
  private long used;

  /** Incomplete while the limit is exceeded. */
  private volatile CompletableFuture<?> room = CompletableFuture.completedFuture(null);

  public LargeReplyLimiter(long limit, Duration grace) {
    this.limit = limit;
    this.grace = grace;
  }

  /** Joins the queue for building a reply. The caller must close the result. */
  public Reservation open(ClientKey client) {
    return new Reservation(turns.request(client));
  }

  /** Resumes the reply that waits for memory if there is some, and otherwise frees some. */
  private void rebalance() {
    List<Runnable> actions = new ArrayList<>();
    synchronized (this) {
      CompletableFuture<?> awaited = room;
      if (used <= limit) {
        room = CompletableFuture.completedFuture(null);
        actions.add(() -> awaited.complete(null));
      } else {
        room = awaited.isDone() ? new CompletableFuture<>() : awaited;
        actions.addAll(overdue.values());
        overdue.clear();
      }
    }
    actions.forEach(Runnable::run);
  }

  /** The memory of one reply. */
  public final class Reservation implements AutoCloseable {
    private final FairSemaphore.Permit turn;
    private final CompletableFuture<Boolean> late = new CompletableFuture<>();
    private long bytes;

    private Reservation(FairSemaphore.Permit turn) {
      this.turn = turn;
    }

    /** Returns a future that completes once the reply may grow. Its actions must not block. */
    public CompletableFuture<?> ready() {
      return turn.granted().isDone() ? room : turn.granted();
    }

    /** Adds memory, or throws RESULT_TOO_LARGE if the reply alone would exceed the limit. */
    public void grow(long more) {
      synchronized (LargeReplyLimiter.this) {
        if (bytes + more > limit) {
          throw RequestException.of(
              ErrorCode.RESULT_TOO_LARGE,
              Outcome.NOT_APPLIED,
              "the result exceeds the %d MiB that this node has for large results; raise memory.budget, or read fewer keys at a time"
                  .formatted(limit >> 20));
        }
        bytes += more;
        used += more;
      }
      rebalance();
    }

    /** Ends the turn, because the reply is being sent. The action must not block. */
    public void beginSending(Runnable disconnect) {
      turn.close();
      long allowedMs = grace.toMillis() + bytes / MIN_BYTES_PER_MS;
      NodeThreads.whenDone(
          late.completeOnTimeout(true, allowedMs, TimeUnit.MILLISECONDS),
          (_, _) -> {
            synchronized (LargeReplyLimiter.this) {
              if (bytes > 0) {
                overdue.put(this, disconnect);
              }
            }
            rebalance();
          });
    }

    @Override
    public void close() {
      synchronized (LargeReplyLimiter.this) {
        used -= bytes;
        bytes = 0;
        overdue.remove(this);
      }
      late.complete(false);
      rebalance();
      turn.close();
    }
  }
}
