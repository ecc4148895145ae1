package io.quorate.server.health;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.HealthFault;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.status.FaultKind;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects threads that have work but wait for something that is not running, such as a lock in a
 * deadlock. A thread that computes or is in a system call is only slow, as is a thread that waits
 * for its lock, and a restart would not help it.
 *
 * <p>The watchdog's thread takes none of the node's locks, and neither logs nor touches the disk.
 * The same must hold for all functions that it is given. Any thread may read the results.
 */
public final class Watchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration DUMP_TIMEOUT = Duration.ofSeconds(2);

  /** How much more a sample of a running thread counts than one of a waiting thread. */
  private static final int RUNNING_WEIGHT = 10;

  private static final class Activity {
    final String description;
    final ThreadProgress progress;
    final BooleanSupplier restartHelps;
    long position;
    long blockedNanos;

    /** The part of {@link #blockedNanos} during which a restart would have helped. */
    long stuckNanos;

    Activity(String description, ThreadProgress progress, BooleanSupplier restartHelps) {
      this.description = description;
      this.progress = progress;
      this.restartHelps = restartHelps;
    }
  }

  private final Duration stuckTimeout;
  private final DiskProbe disk;
  private final BooleanSupplier isExcused;
  private final Runnable exit;
  private final List<Activity> activities = new ArrayList<>();
  private volatile @Nullable HealthFault fault;
  private volatile @Nullable Thread thread;
  private volatile boolean closed;

  /**
   * Creates a watchdog that does nothing until it is started.
   *
   * @param isExcused whether the node has a problem that a restart cannot fix, such as a full disk
   * @param exit ends the process if the node owns it
   */
  public Watchdog(Duration stuckTimeout, DiskProbe disk, BooleanSupplier isExcused, Runnable exit) {
    this.stuckTimeout = stuckTimeout;
    this.disk = disk;
    this.isExcused = isExcused;
    this.exit = exit;
  }

  /** Adds a thread to watch before the start. The description completes "the thread that". */
  public void watch(String description, ThreadProgress progress) {
    watch(description, progress, () -> true);
  }

  /** Adds a thread that is considered stuck only while the given condition holds. */
  public void watch(String description, ThreadProgress progress, BooleanSupplier restartHelps) {
    activities.add(new Activity(description, progress, restartHelps));
  }

  /** Starts the thread, which calls the listener after each check. */
  void start(Runnable listener) {
    thread = NodeThreads.platform().name("quorate-watchdog").start(() -> run(listener));
  }

  Duration stuckTimeout() {
    return stuckTimeout;
  }

  /** Returns a fault if a thread is stuck, or has been blocked for at least the given time. */
  Optional<HealthFault> fault(Duration minimum) {
    return Optional.ofNullable(fault)
        .filter(it -> isStuck(it) || it.getDurationMs() >= minimum.toMillis());
  }

  Optional<String> stuckReason() {
    return Optional.ofNullable(fault).filter(Watchdog::isStuck).map(HealthFault::getReason);
  }

  private static boolean isStuck(HealthFault fault) {
    return FaultKind.of(fault) == FaultKind.STUCK;
  }

  private void run(Runnable listener) {
    Duration interval = Comparators.min(INTERVAL, disk.timeout().dividedBy(5));
    var clock = new RunningClock(interval, System::nanoTime);
    long last = clock.tick();
    while (!closed) {
      LockSupport.parkNanos(this, interval.toNanos());
      long now = clock.tick();
      boolean wasStuck = stuckReason().isPresent();
      check(Duration.ofNanos(now - last));
      last = now;
      listener.run();
      stuckReason().filter(_ -> !wasStuck).ifPresent(this::onStuck);
    }
  }

  /** Samples the disk and the threads, after the process has run for the given time. */
  void check(Duration elapsed) {
    disk.check(elapsed);
    boolean excused = disk.fault().isPresent() || isExcused.getAsBoolean();
    for (Activity activity : activities) {
      Thread worker = activity.progress.thread();
      long position = activity.progress.position();
      if (worker == null || position != activity.position) {
        activity.blockedNanos = 0;
        activity.stuckNanos = 0;
      } else {
        long step = elapsed.toNanos() * (isBlocked(worker) ? 1 : -RUNNING_WEIGHT);
        boolean restart = !excused && activity.restartHelps.getAsBoolean();
        activity.blockedNanos = Math.max(0, activity.blockedNanos + step);
        activity.stuckNanos = restart ? Math.max(0, activity.stuckNanos + step) : 0;
      }
      activity.position = position;
    }
    fault =
        activities.stream()
            .filter(activity -> activity.blockedNanos > 0)
            .max(Comparator.comparing(this::isOverdue).thenComparingLong(it -> it.blockedNanos))
            .map(this::describe)
            .orElse(null);
  }

  private boolean isOverdue(Activity activity) {
    return activity.stuckNanos >= stuckTimeout.toNanos();
  }

  private HealthFault describe(Activity activity) {
    Duration blocked = Duration.ofNanos(activity.blockedNanos);
    return (isOverdue(activity) ? FaultKind.STUCK : FaultKind.BLOCKED)
        .fault(
            "the thread that %s has been blocked for %d s"
                .formatted(activity.description, blocked.toSeconds()),
            blocked);
  }

  /** Returns whether neither the thread nor any owner of a lock that it waits for is running. */
  private static boolean isBlocked(Thread worker) {
    Set<Long> seen = new HashSet<>();
    for (long id = worker.threadId(); id >= 0 && seen.add(id); ) {
      ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(id);
      if (info == null) {
        // A thread that has ended never releases its locks.
        return id != worker.threadId();
      }
      if (info.getThreadState() == Thread.State.RUNNABLE) {
        return false;
      }
      id = info.getLockOwnerId();
    }
    return true;
  }

  private void onStuck(String reason) {
    // A blocked thread may hold the lock of the log output.
    Thread dump =
        NodeThreads.platform()
            .name("quorate-thread-dump")
            .start(
                () -> LOG.error("this node is stuck: {}. Thread dump: {}", reason, threadDump()));
    Uninterruptibles.joinUninterruptibly(dump, DUMP_TIMEOUT);
    exit.run();
  }

  private static String threadDump() {
    var text = new StringBuilder();
    for (ThreadInfo info : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
      // The first line names the state, the lock and its owner. The rest has only eight frames.
      text.append('\n').append(info.toString().lines().findFirst().orElse(""));
      for (StackTraceElement frame : info.getStackTrace()) {
        text.append("\n\tat ").append(frame);
      }
    }
    return text.toString();
  }

  @Override
  public void close() {
    closed = true;
    Thread running = thread;
    if (running != null) {
      LockSupport.unpark(running);
      Uninterruptibles.joinUninterruptibly(running, DUMP_TIMEOUT);
    }
  }
}
