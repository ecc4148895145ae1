package io.quorate.server.cluster.failover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers which nodes saw which processes exit, so that a later leader change can be explained.
 * Thread-safe.
 */
final class ProcessExitObservations {
  /** How long this node's own observation of a process exit is considered current. */
  static final Duration OBSERVATION_TTL = Duration.ofSeconds(3);

  private static final int MAX_FAILURES = 32;

  private record LeaderFailure(String leader, long term) {}

  @GuardedBy("this")
  private final Map<String, Long> exitSeenNanos = new HashMap<>();

  @GuardedBy("this")
  private final Map<LeaderFailure, Set<String>> observersByFailure =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<LeaderFailure, Set<String>> eldest) {
          return size() > MAX_FAILURES;
        }
      };

  /** Records that this node saw a peer's process exit, whether or not that peer was the leader. */
  synchronized void recordExit(String peer, long nowNanos) {
    exitSeenNanos.put(peer, nowNanos);
  }

  synchronized boolean recentlySawExit(String peer, long nowNanos) {
    Long seen = exitSeenNanos.get(peer);
    return seen != null && nowNanos - seen <= OBSERVATION_TTL.toNanos();
  }

  /** Records a node's report that the process of this term's leader has exited. */
  synchronized void addObserver(String leader, long term, String observer) {
    observersByFailure
        .computeIfAbsent(new LeaderFailure(leader, term), failure -> new HashSet<>())
        .add(observer);
  }

  synchronized Set<String> observers(String leader, long term) {
    return Set.copyOf(observersByFailure.getOrDefault(new LeaderFailure(leader, term), Set.of()));
  }
}
