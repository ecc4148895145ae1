package io.quorate.server.health;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.HealthFault;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.TimeInterval;
import io.quorate.status.FaultKind;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Detects a slow, hanging or failing disk. A thread repeatedly overwrites and fsyncs one block,
 * which needs no new space. The {@link Watchdog}, which never touches the disk, times these writes.
 * Any thread may read the results.
 *
 * <p>The disk is faulty from the first write that fails or exceeds the timeout, until one succeeds
 * within half of the timeout. A disk that is always a little too slow is thus always reported.
 */
public final class DiskProbe implements AutoCloseable {
  private static final int BLOCK_BYTES = 4096;

  /** A test write to the disk, which returns once the data is durable. */
  @FunctionalInterface
  interface Write {
    void run() throws IOException;
  }

  /** Lets a test delay each write; see {@code NodeConfig.withInterceptors}. */
  @FunctionalInterface
  public interface Interceptor {
    void beforeWrite();
  }

  /** The current or most recent test write. Its duration is null until it has ended. */
  private record Attempt(long startNanos, @Nullable Duration duration, String failure) {}

  private final Write write;
  private final Duration timeout;
  private final Thread thread;
  private volatile Attempt attempt = new Attempt(System.nanoTime(), Duration.ZERO, "");
  private volatile boolean closed;

  // The following fields are written only by the thread that calls check.
  private Attempt checked = attempt;
  private volatile Duration writeTime = Duration.ZERO;
  private volatile @Nullable HealthFault fault;
  private volatile @Nullable TimeInterval lastFault;
  private volatile boolean acceptsWrites = true;

  /** Starts to write the file {@code probe} in the data directory. */
  public DiskProbe(Path dataDir, Duration timeout, List<Interceptor> interceptors) {
    this(
        () -> {
          interceptors.forEach(Interceptor::beforeWrite);
          writeBlock(dataDir.resolve("probe"));
        },
        timeout);
  }

  DiskProbe(Write write, Duration timeout) {
    this.write = write;
    this.timeout = timeout;
    this.thread = NodeThreads.platform().name("quorate-disk-probe").start(this::run);
  }

  private static void writeBlock(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      block.putLong(0, System.nanoTime());
      DurableFiles.writeFully(channel, block);
      channel.force(true);
    }
  }

  private void run() {
    while (!closed) {
      long start = System.nanoTime();
      attempt = new Attempt(start, null, "");
      String failure = "";
      try {
        write.run();
      } catch (IOException e) {
        failure = e.toString();
      }
      attempt = new Attempt(start, Duration.ofNanos(System.nanoTime() - start), failure);
      // A write that blocks may consume the permit that close has given.
      if (!closed) {
        LockSupport.parkNanos(this, timeout.toNanos() * 2 / 5);
      }
    }
  }

  Duration timeout() {
    return timeout;
  }

  Optional<HealthFault> fault() {
    return Optional.ofNullable(fault);
  }

  /** Returns false while a write is overdue, or the last one has failed. */
  boolean acceptsWrites() {
    return acceptsWrites;
  }

  /** Returns how long the current write has taken so far, or how long the last one took. */
  Duration writeTime() {
    return writeTime;
  }

  /** Returns the period of the current or most recent fault, or null if there has been none. */
  public @Nullable TimeInterval lastFault() {
    return lastFault;
  }

  /**
   * Times the current write. Must be called at least five times per timeout.
   *
   * @param elapsed the time since the last call, without pauses of the process
   */
  void check(Duration elapsed) {
    Attempt current = attempt;
    long now = System.nanoTime();
    Duration duration = current.duration();
    if (duration != null && current.equals(checked)) {
      return;
    }
    long counted = current.startNanos() == checked.startNanos() ? writeTime.toNanos() : 0;
    long limit = duration == null ? now - current.startNanos() : duration.toNanos();
    writeTime = Duration.ofNanos(Math.min(counted + elapsed.toNanos(), limit));
    checked = current;

    boolean overdue = writeTime.compareTo(timeout) > 0;
    HealthFault before = fault;
    String reason;
    if (!current.failure().isEmpty()) {
      reason = "a write to the disk has failed: " + current.failure();
    } else if (duration == null && overdue) {
      reason = "a write to the disk has been hanging for %d ms".formatted(writeTime.toMillis());
    } else if (duration == null) {
      return;
    } else if (overdue || (before != null && writeTime.multipliedBy(2).compareTo(timeout) > 0)) {
      reason = "the disk is slow: a write took %d ms".formatted(writeTime.toMillis());
    } else {
      fault = null;
      acceptsWrites = true;
      return;
    }
    TimeInterval known = lastFault;
    var period =
        new TimeInterval(
            before == null || known == null ? now - writeTime.toNanos() : known.startNanos(), now);
    lastFault = period;
    acceptsWrites = duration != null && current.failure().isEmpty();
    fault = FaultKind.DISK.fault(reason, Duration.ofNanos(period.nanos()));
  }

  /**
   * Stops the writes. Waits for one in progress, which could otherwise recreate the file in a
   * directory that is being deleted, but gives up after the timeout.
   */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    if (acceptsWrites) {
      Uninterruptibles.joinUninterruptibly(thread, timeout);
    }
  }
}
