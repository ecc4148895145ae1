package io.quorate.server.api;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.BooleanSupplier;

/**
 * Limits the total memory held by requests and replies, across gRPC, HTTP and writes forwarded by
 * other nodes. A request reserves memory before allocating it, and is rejected with {@code
 * OVERLOADED} if none is available. See docs/development/design/runtime.md.
 *
 * <p>Clients share the memory by the rule of {@link FairLimit}. Two further rules prevent
 * starvation. First, a request may exceed the limit while all other requests hold at most a quarter
 * of it, so every valid request succeeds on an idle node. Second, small requests have a separate
 * allowance, so large ones cannot lock them out.
 *
 * <p>While the process is under memory pressure, a large request is admitted only if other large
 * requests hold at most 1/32 of the limit. See docs/development/design/runtime.md.
 *
 * <p>Thread-safe.
 */
public final class RequestMemoryLimiter {
  private static final int SMALL_BYTES = 16 << 10;
  private static final int RETRY_AFTER_MS = 50;
  private static final int ADVANCE_FACTOR = 4;

  private static final int PRESSURE_DIVISOR = 32;
  private static final int PRESSURE_RETRY_AFTER_MS = 200;

  private final long limit;
  private final BooleanSupplier underPressure;

  @GuardedBy("this")
  private long rejections;

  @GuardedBy("this")
  private final FairLimit all;

  /** The separate allowance of small requests, which count toward {@link #all} too. */
  @GuardedBy("this")
  private final FairLimit small;

  /** Creates a memory pool for requests, with the given limit in bytes. */
  public RequestMemoryLimiter(long limit) {
    this(limit, () -> false);
  }

  public RequestMemoryLimiter(long limit, BooleanSupplier underPressure) {
    this.limit = limit;
    this.all = new FairLimit(limit);
    this.small = new FairLimit(limit / 4);
    this.underPressure = underPressure;
  }

  /**
   * Returns a memory reservation that can always grow, because it does not count toward the shared
   * limit on request memory.
   */
  public static Reservation unlimited() {
    return new RequestMemoryLimiter(Long.MAX_VALUE).open(ClientKey.UNIDENTIFIED);
  }

  /**
   * Returns an empty memory reservation for one request. The caller must close it to release the
   * memory.
   */
  public Reservation open(ClientKey client) {
    return new Reservation(client);
  }

  /** Returns the number of bytes that requests have currently reserved. */
  public synchronized long reserved() {
    return all.used();
  }

  /**
   * Returns whether unsent results, which are charged without a check, have taken a client beyond
   * the whole limit, or all clients far beyond it.
   */
  public synchronized boolean isOverdrawn(ClientKey client) {
    return all.heldBy(client) > limit || all.used() - limit > limit / 2;
  }

  /** Returns how many times a request has been denied memory. */
  public synchronized long rejections() {
    return rejections;
  }

  private synchronized void resize(Reservation reservation, long bytes) {
    all.add(reservation.client, bytes - reservation.bytes);
    small.add(reservation.client, small(bytes) - small(reservation.bytes));
    reservation.bytes = bytes;
  }

  private static long small(long bytes) {
    return bytes <= SMALL_BYTES ? bytes : 0;
  }

  private synchronized void grow(Reservation reservation, long more) {
    long wanted = reservation.bytes + more;
    long reserved = all.used();
    boolean admitted =
        all.hasRoom(reservation.client, more)
            || reserved - reservation.bytes <= limit / 4
            || (wanted <= SMALL_BYTES && small.hasRoom(reservation.client, more));
    if (!admitted) {
      rejections++;
      throw RequestException.overloaded(
          RETRY_AFTER_MS,
          "requests in progress hold %d bytes of memory, %d of them for this client, and the limit is %d (a quarter of the heap); retry later, or send fewer large requests concurrently"
              .formatted(reserved, all.heldBy(reservation.client), limit));
    }
    long otherLarge = reserved - small.used() - (reservation.bytes - small(reservation.bytes));
    if (wanted > SMALL_BYTES
        && otherLarge > limit / PRESSURE_DIVISOR
        && underPressure.getAsBoolean()) {
      rejections++;
      throw RequestException.overloaded(
          PRESSURE_RETRY_AFTER_MS,
          "this node is close to its memory budget and is limiting large requests; retry later, or"
              + " raise memory.budget");
    }
    resize(reservation, wanted);
  }

  /** The memory that is reserved for one request. Thread-safe. */
  public final class Reservation implements AutoCloseable {
    private volatile ClientKey client;
    private volatile long bytes;

    /** The number of bytes that were reserved in advance and that the request has not used yet. */
    @GuardedBy("this")
    private long unused;

    @GuardedBy("this")
    private long advance;

    private Reservation(ClientKey client) {
      this.client = client;
    }

    /** Charges this reservation to another client, once the caller has been identified. */
    public synchronized void transferTo(ClientKey other) {
      long held = bytes;
      resize(0);
      client = other;
      resize(held);
    }

    /**
     * Starts an attempt at an operation whose memory requirement is not known in advance. If the
     * previous attempt ran out of memory, this method first reserves several times the amount that
     * it used. Otherwise concurrent operations could keep running out of memory halfway through,
     * and none would finish.
     *
     * @throws RequestException with code {@code OVERLOADED} if not enough memory is available yet
     */
    public synchronized void beginAttempt() {
      if (advance > 0) {
        RequestMemoryLimiter.this.grow(this, advance);
        unused = advance;
      }
    }

    /**
     * Releases the memory of an operation that hit the memory limit partway through, by shrinking
     * the reservation to {@code bytesBefore}. Records how much memory the operation used, so that
     * its next attempt can reserve more in advance.
     */
    public synchronized void abandonAttempt(long bytesBefore) {
      advance = Math.min(limit, Math.max(advance, ADVANCE_FACTOR * (bytes - bytesBefore)));
      resize(bytesBefore);
    }

    /**
     * Adds the given number of bytes to this reservation.
     *
     * @throws RequestException with code {@code OVERLOADED} if other requests hold too much memory
     */
    public synchronized void grow(long more) {
      if (more > unused) {
        RequestMemoryLimiter.this.grow(this, more - unused);
      }
      unused = Math.max(0, unused - more);
    }

    /**
     * Sets the size of this reservation without checking the limit. Use this to account for memory
     * that has already been allocated or freed.
     */
    public synchronized void resize(long newBytes) {
      unused = 0;
      RequestMemoryLimiter.this.resize(this, newBytes);
    }

    public long bytes() {
      return bytes;
    }

    @Override
    public void close() {
      resize(0);
    }
  }
}
