package io.quorate.server.logging;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recent log events in memory, because a server cannot read back its standard
 * output. Thread-safe.
 */
public final class RecentLogs {
  static final int MAX_EVENTS = 2_000;
  static final int MAX_CHARACTERS = 1 << 20;

  /** A recurring slow query must not displace the events that explain an earlier incident. */
  private static final int MAX_SLOW_REQUESTS = 200;

  /** The buffer is global, like the logging backend that fills it. */
  private static volatile @Nullable RecentLogs ofProcess;

  @GuardedBy("this")
  private final ArrayDeque<LogEvent> events = new ArrayDeque<>();

  @GuardedBy("this")
  private long characters;

  @GuardedBy("this")
  private long dropped;

  /**
   * The contents of the buffer.
   *
   * @param events the events, oldest first
   * @param dropped the number of earlier events that no longer fit
   */
  public record RecentLogEvents(List<LogEvent> events, long dropped) {}

  RecentLogs() {}

  /** Returns the buffer of this process, or empty if the process is not a standalone server. */
  public static Optional<RecentLogs> ofProcess() {
    return Optional.ofNullable(ofProcess);
  }

  static RecentLogs createForProcess() {
    var logs = new RecentLogs();
    ofProcess = logs;
    return logs;
  }

  synchronized void add(LogEvent event) {
    events.addLast(event);
    characters += event.length();
    if (isSlowRequest(event)) {
      List<LogEvent> slow = events.stream().filter(RecentLogs::isSlowRequest).toList();
      if (slow.size() > MAX_SLOW_REQUESTS) {
        drop(slow.getFirst());
      }
    }
    while (events.size() > MAX_EVENTS || characters > MAX_CHARACTERS) {
      drop(events.getFirst());
    }
  }

  private synchronized void drop(LogEvent event) {
    events.remove(event);
    characters -= event.length();
    dropped++;
  }

  private static boolean isSlowRequest(LogEvent event) {
    return event.logger().endsWith(".SlowRequests");
  }

  public synchronized RecentLogEvents snapshot() {
    return new RecentLogEvents(List.copyOf(events), dropped);
  }
}
