package io.quorate.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves file descriptors for writing the Raft vote, the log and the state. When few descriptors
 * are left, a new connection evicts the oldest connection on any port that has not sent data or
 * completed its TLS handshake yet. If there is none, the new connection is closed. Thread-safe.
 */
public final class FileDescriptorBudget {
  private static final Logger LOG = LoggerFactory.getLogger(FileDescriptorBudget.class);

  /**
   * How long the count of open file descriptors is cached. Counting is slow when many descriptors
   * are open.
   */
  private static final long COUNT_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

  /**
   * How long a new connection is protected from being closed to free its file descriptor.
   * Otherwise, the connections in a burst would evict each other before any of them could send
   * data.
   */
  private static final long GRACE_PERIOD_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long WARN_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * The kind of peer that opened a connection. When file descriptors run low, clients are rejected
   * first, so that other nodes can still connect.
   */
  public enum Caller {
    CLIENT(4),
    NODE(8);

    /**
     * A connection of this kind is accepted only if at least {@code limit / reserveDivisor} file
     * descriptors are free, where {@code limit} is the process's descriptor limit.
     */
    private final int reserveDivisor;

    Caller(int reserveDivisor) {
      this.reserveDivisor = reserveDivisor;
    }
  }

  private final LongSupplier limit;
  private final LongSupplier count;
  private final LongSupplier nanoTime;

  /**
   * The estimated number of open file descriptors: the last measured count, plus the connections
   * accepted since then.
   */
  @GuardedBy("this")
  private long open;

  @GuardedBy("this")
  private long countedAt;

  @GuardedBy("this")
  private long warnedAt;

  /**
   * The connections that have not sent data yet, oldest first. Each key is the action that closes
   * the connection, and each value is the time at which it was accepted.
   */
  @GuardedBy("this")
  private final SequencedMap<Runnable, Long> idleConnections = new LinkedHashMap<>();

  /**
   * Creates a budget that limits new connections when the process is running out of file
   * descriptors.
   *
   * @param limit the supplier of the descriptor limit, which may change at run time
   * @param count the supplier of the current number of open descriptors
   */
  public FileDescriptorBudget(LongSupplier limit, LongSupplier count, LongSupplier nanoTime) {
    this.limit = limit;
    this.count = count;
    this.nanoTime = nanoTime;
    this.countedAt = nanoTime.getAsLong() - COUNT_INTERVAL_NANOS;
    this.warnedAt = nanoTime.getAsLong() - WARN_INTERVAL_NANOS;
  }

  private static long count(UnixOperatingSystemMXBean unix) {
    try {
      return unix.getOpenFileDescriptorCount();
    } catch (InternalError outOfDescriptors) {
      return unix.getMaxFileDescriptorCount();
    }
  }

  /**
   * Returns a budget for this process's descriptors. It has no limit on systems other than Unix.
   */
  public static FileDescriptorBudget create() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? new FileDescriptorBudget(
            unix::getMaxFileDescriptorCount, () -> count(unix), System::nanoTime)
        : new FileDescriptorBudget(() -> Long.MAX_VALUE, () -> 0, System::nanoTime);
  }

  /** Returns the maximum number of file descriptors that the process may open. */
  public long limit() {
    return limit.getAsLong();
  }

  /**
   * Registers an accepted connection. If too few descriptors are left, immediately closes either
   * this connection or an idle one.
   *
   * @param close the action that closes the connection; it must be thread-safe and must not block
   */
  public void onAccepted(Caller caller, Runnable close) {
    admit(caller, close).ifPresent(Runnable::run);
  }

  /**
   * Decides whether a connection must be closed to keep enough file descriptors free. Returns the
   * action that closes either the new connection or an idle one, or empty if enough descriptors are
   * free.
   */
  private synchronized Optional<Runnable> admit(Caller caller, Runnable close) {
    long now = nanoTime.getAsLong();
    Optional<Runnable> evicted = Optional.empty();
    if (hasRoom(caller, now)) {
      open++;
    } else {
      Map.Entry<Runnable, Long> oldest = idleConnections.firstEntry();
      if (oldest == null || now - oldest.getValue() < GRACE_PERIOD_NANOS) {
        return Optional.of(close);
      }
      idleConnections.remove(oldest.getKey());
      evicted = Optional.of(oldest.getKey());
    }
    idleConnections.put(close, now);
    return evicted;
  }

  /**
   * Stops treating a connection as idle, because it is established or has closed. Only idle
   * connections are evicted to free file descriptors.
   */
  public synchronized void onActiveOrClosed(Runnable close) {
    idleConnections.remove(close);
  }

  @GuardedBy("this")
  private boolean hasRoom(Caller caller, long now) {
    if (now - countedAt >= COUNT_INTERVAL_NANOS) {
      open = count.getAsLong();
      countedAt = now;
    }
    long max = limit.getAsLong();
    boolean room = open < max - max / caller.reserveDivisor;
    if (!room && now - warnedAt >= WARN_INTERVAL_NANOS) {
      warnedAt = now;
      LOG.warn(
          "{} of {} file descriptors (ulimit -n) are in use; the rest is reserved for the log and"
              + " the state. New connections are closed or replace idle ones. Raise the limit, or"
              + " find the client that opens so many connections",
          open,
          max);
    }
    return room;
  }
}
