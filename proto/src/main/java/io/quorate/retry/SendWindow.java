package io.quorate.retry;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Limits the bytes in flight to what the receiver completes within a target delay, so that a
 * backlog stays with the sender, where urgent requests can overtake it.
 *
 * <p>As in LEDBAT (RFC 6817), the delay is a request's latency less the latency without a backlog.
 * A long round trip therefore does not reduce the throughput. Thread-safe.
 */
public final class SendWindow {
  /** A request of any size may be sent while fewer bytes than this are in flight. */
  public static final int MIN_BYTES = 128 << 10;

  private static final int MAX_BYTES = 16 << 20;
  private static final int MAX_GROWTH = 4;
  private static final Duration DEFAULT_DELAY = Duration.ofMillis(250);

  private final long delayNanos;
  private final LongSupplier nanoTime;
  private long limit = MIN_BYTES;
  private long inFlight;
  private long totalBytes;
  private long baseNanos = Long.MAX_VALUE;

  /** Creates a window for a client, with a target delay of 250 ms. */
  public SendWindow() {
    this(DEFAULT_DELAY, System::nanoTime);
  }

  public SendWindow(Duration targetDelay, LongSupplier nanoTime) {
    this.delayNanos = targetDelay.toNanos();
    this.nanoTime = nanoTime;
  }

  /** Returns the current limit in bytes, between 128 KiB and 16 MiB. */
  public synchronized long limit() {
    return limit;
  }

  public synchronized boolean hasRoom(long bytes) {
    return inFlight < MIN_BYTES || inFlight + bytes <= limit;
  }

  /** Counts a request as in flight, whether or not there is room for it. */
  public synchronized Permit acquire(long bytes) {
    totalBytes += bytes;
    var permit = new Permit(bytes, inFlight, nanoTime.getAsLong());
    inFlight += bytes;
    return permit;
  }

  /** Counts a request until it completes, and returns a future that completes after that. */
  public <T> CompletableFuture<T> track(long bytes, CompletableFuture<T> request) {
    var permit = acquire(bytes);
    return request.whenComplete((result, failure) -> permit.release(failure == null));
  }

  private synchronized void release(Permit permit, boolean completed) {
    if (permit.released) {
      return;
    }
    permit.released = true;
    inFlight -= permit.bytes;
    if (completed) {
      long latency = Math.max(1, nanoTime.getAsLong() - permit.sentNanos);
      // Later requests can delay this one too, because the receiver completes them in batches.
      boolean noBacklog =
          permit.bytesAhead < MIN_BYTES && totalBytes - permit.totalBytesWhenSent < 2 * MIN_BYTES;
      baseNanos = noBacklog ? latency : Math.min(baseNanos, latency);
      double factor = Math.min(MAX_GROWTH, (double) (baseNanos + delayNanos) / latency);
      long flight = permit.bytesAhead + permit.bytes;
      // If the target was met, try one more request, or large ones would never be pipelined.
      long floor = factor < 1 ? MIN_BYTES : Math.max(limit, flight + permit.bytes);
      limit = Math.min(MAX_BYTES, Math.max(floor, (long) (factor * flight)));
    }
  }

  /** One request in flight. */
  public final class Permit {
    private final long bytes;
    private final long bytesAhead;
    private final long sentNanos;
    private final long totalBytesWhenSent = totalBytes;
    private boolean released;

    private Permit(long bytes, long bytesAhead, long sentNanos) {
      this.bytes = bytes;
      this.bytesAhead = bytesAhead;
      this.sentNanos = sentNanos;
    }

    /**
     * Stops counting the request. Only the first call has an effect.
     *
     * @param completed whether the request succeeded; the latency of a failure is ignored
     */
    public void release(boolean completed) {
      SendWindow.this.release(this, completed);
    }
  }
}
