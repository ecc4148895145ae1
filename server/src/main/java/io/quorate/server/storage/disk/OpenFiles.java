package io.quorate.server.storage.disk;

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
 * Keeps file descriptors free for the vote, the log and the state, which cannot be written without.
 * When few are left, a new connection takes the place of the oldest one, of any port, that has not
 * said anything yet, or is closed if there is none. Thread-safe.
 */
public final class OpenFiles {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);

  /** Counting takes longer the more are open. */
  private static final long COUNT_NANOS = Duration.ofMillis(100).toNanos();

  /** A new connection has this long to speak. Otherwise, in a rush, none would get to it. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long WARN_NANOS = Duration.ofMinutes(1).toNanos();

  /** Everywhere else than on Unix there is no limit. */
  private static final OpenFiles OURS =
      ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
          ? new OpenFiles(unix::getMaxFileDescriptorCount, () -> count(unix), System::nanoTime)
          : new OpenFiles(() -> Long.MAX_VALUE, () -> 0, System::nanoTime);

  /** Who opened a connection. Clients leave some descriptors to other nodes. */
  public enum Caller {
    CLIENT(4),
    NODE(8);

    /** One descriptor in so many must stay free. */
    private final int share;

    Caller(int share) {
      this.share = share;
    }
  }

  private final LongSupplier limit;
  private final LongSupplier count;
  private final LongSupplier nanoTime;

  /** At the last count, and the connections since. */
  @GuardedBy("this")
  private long open;

  @GuardedBy("this")
  private long countedAt;

  @GuardedBy("this")
  private long warnedAt;

  /** What closes each connection that has not said anything yet, and since when; oldest first. */
  @GuardedBy("this")
  private final SequencedMap<Runnable, Long> silent = new LinkedHashMap<>();

  /**
   * @param limit of open descriptors, which may be changed from outside
   * @param count how many are open now
   */
  public OpenFiles(LongSupplier limit, LongSupplier count, LongSupplier nanoTime) {
    this.limit = limit;
    this.count = count;
    this.nanoTime = nanoTime;
    this.countedAt = nanoTime.getAsLong() - COUNT_NANOS;
    this.warnedAt = nanoTime.getAsLong() - WARN_NANOS;
  }

  private static long count(UnixOperatingSystemMXBean unix) {
    try {
      return unix.getOpenFileDescriptorCount();
    } catch (InternalError noneLeftToCountThemWith) {
      return unix.getMaxFileDescriptorCount();
    }
  }

  /** The one that all ports share. */
  public static OpenFiles ofThisProcess() {
    return OURS;
  }

  /** How many descriptors the process may have. */
  public long limit() {
    return limit.getAsLong();
  }

  /**
   * A connection was accepted. It is closed at once, or another one, when there is no room.
   *
   * @param close closes it, on any thread and without blocking
   */
  public void arrived(Caller caller, Runnable close) {
    place(caller, close).ifPresent(Runnable::run);
  }

  /** Answers what closes the connection that has to go: the new one or a silent one. */
  private synchronized Optional<Runnable> place(Caller caller, Runnable close) {
    long now = nanoTime.getAsLong();
    Optional<Runnable> leaves = Optional.empty();
    if (hasRoom(caller, now)) {
      open++;
    } else {
      Map.Entry<Runnable, Long> oldest = silent.firstEntry();
      if (oldest == null || now - oldest.getValue() < PATIENCE_NANOS) {
        return Optional.of(close);
      }
      silent.remove(oldest.getKey());
      leaves = Optional.of(oldest.getKey());
    }
    silent.put(close, now);
    return leaves;
  }

  /** The connection has said something, and keeps its place, or it has ended. */
  public synchronized void settled(Runnable close) {
    silent.remove(close);
  }

  @GuardedBy("this")
  private boolean hasRoom(Caller caller, long now) {
    if (now - countedAt >= COUNT_NANOS) {
      open = count.getAsLong();
      countedAt = now;
    }
    long most = limit.getAsLong();
    boolean room = open < most - most / caller.share;
    if (!room && now - warnedAt >= WARN_NANOS) {
      warnedAt = now;
      LOG.warn(
          "{} of {} file descriptors (ulimit -n) are in use; the rest is reserved for the log and"
              + " the state. New connections are closed or replace silent ones. Raise the limit, or"
              + " find out who opens so many connections",
          open,
          most);
    }
    return room;
  }
}
