package io.quorate.server.api;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Limits the memory of partially received requests. A client decides how long it holds this memory,
 * so it is separate from that of {@linkplain RequestMemoryLimiter requests in progress}, and only
 * bytes that have arrived count.
 *
 * <p>At the limit, stalled requests are evicted. If that does not free enough memory, the request
 * that needs more is rejected. Thread-safe.
 */
public final class ReceiveBufferLimiter {
  // A request is stalled if it takes longer than STALL_TIME to receive PROGRESS_BYTES.
  private static final Duration STALL_TIME = Duration.ofSeconds(1);
  private static final int PROGRESS_BYTES = 16 << 10;

  private static final int RETRY_AFTER_MS = 50;

  private final RequestMemoryLimiter memory;
  private final LongSupplier nanoTime;

  /** The buffers that hold memory, ordered by the time of their last progress. */
  @GuardedBy("this")
  private final SequencedSet<Buffer> buffers = new LinkedHashSet<>();

  /** Creates a limiter with the given limit in bytes. */
  public ReceiveBufferLimiter(long limit) {
    this(limit, System::nanoTime);
  }

  ReceiveBufferLimiter(long limit, LongSupplier nanoTime) {
    this.memory = new RequestMemoryLimiter(limit);
    this.nanoTime = nanoTime;
  }

  /**
   * Returns an empty buffer, which the caller must release.
   *
   * @param onEvicted fails the request and discards its bytes. It runs on the thread of another
   *     request, so it must not block or throw
   */
  public Buffer open(Consumer<RequestException> onEvicted) {
    return new Buffer(onEvicted);
  }

  /** Reserves memory if possible, and adds the buffers that it evicts to {@code evicted}. */
  private synchronized boolean reserve(Buffer buffer, long bytes, List<Buffer> evicted) {
    if (buffer.evicted) {
      return false;
    }
    long now = nanoTime.getAsLong();
    long held = buffer.reservation.bytes();
    if (held == 0 || (held + bytes) / PROGRESS_BYTES > held / PROGRESS_BYTES) {
      buffer.progressNanos = now;
      buffers.addLast(buffer);
    }
    if (tryGrow(buffer, bytes)) {
      return true;
    }
    while (!buffers.isEmpty() && now - buffers.getFirst().progressNanos > STALL_TIME.toNanos()) {
      Buffer stalled = buffers.getFirst();
      stalled.evicted = true;
      remove(stalled);
      evicted.add(stalled);
    }
    return !evicted.isEmpty() && !buffer.evicted && tryGrow(buffer, bytes);
  }

  private static boolean tryGrow(Buffer buffer, long bytes) {
    try {
      buffer.reservation.grow(bytes);
      return true;
    } catch (RequestException full) {
      return false;
    }
  }

  private synchronized void remove(Buffer buffer) {
    buffers.remove(buffer);
    buffer.reservation.close();
  }

  private static RequestException overloaded() {
    return RequestException.overloaded(
        RETRY_AFTER_MS,
        "partially received requests have reached their memory limit; retry later, or send fewer"
            + " large requests concurrently");
  }

  private static RequestException stalled() {
    return RequestException.overloaded(
        RETRY_AFTER_MS,
        "the request stalled while it was being received, and other requests needed its memory;"
            + " check the client's network connection, and retry");
  }

  /** Accounts for the received bytes of one request. Its state is guarded by the limiter. */
  public final class Buffer {
    private final RequestMemoryLimiter.Reservation reservation =
        memory.open(ClientKey.UNIDENTIFIED);
    private final Consumer<RequestException> onEvicted;
    private long progressNanos;
    private boolean evicted;

    private Buffer(Consumer<RequestException> onEvicted) {
      this.onEvicted = onEvicted;
    }

    /** Charges the buffer to a client, so that the client with the most bytes is rejected first. */
    public void chargeTo(ClientKey client) {
      reservation.transferTo(client);
    }

    /**
     * Adds bytes that have arrived.
     *
     * @throws RequestException with code {@code OVERLOADED} if there is no room, or if this buffer
     *     has been evicted
     */
    public void grow(long bytes) {
      List<Buffer> victims = new ArrayList<>();
      boolean reserved = reserve(this, bytes, victims);
      for (Buffer other : victims) {
        if (!other.equals(this)) {
          other.onEvicted.accept(stalled());
        }
      }
      if (!reserved) {
        throw overloaded();
      }
    }

    /** Releases the memory. The buffer can then be used for the next request of a stream. */
    public void release() {
      remove(this);
    }
  }
}
