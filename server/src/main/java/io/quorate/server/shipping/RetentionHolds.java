package io.quorate.server.shipping;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * Keeps the log entries that mirrors and the archive still need from being purged. The size limit
 * of the log and a full disk take precedence over holds.
 *
 * <p>Followers report their own holds to the leader, and the leader announces the minimum of all
 * holds, so that any member can take over a mirror or the archive. Thread-safe.
 */
public final class RetentionHolds {
  /** How long a hold lasts after its last update. */
  static final Duration EXPIRY = Duration.ofMinutes(10);

  /** Bounds the memory for holds, whose names are chosen by the mirrors. */
  static final int MAX_HOLDS = 256;

  private record Hold(long index, long updatedNanos) {}

  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final Map<String, Hold> local = new HashMap<>();

  /** The holds of other members, by peer ID. */
  @GuardedBy("this")
  private final Map<String, Hold> remote = new HashMap<>();

  public RetentionHolds(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Retains the entries after {@code index} for the next 10 minutes. Replaces any hold of the same
   * name.
   */
  public synchronized void hold(String name, long index) {
    local.put(name, new Hold(index, nanoTime.getAsLong()));
    if (local.size() > MAX_HOLDS) {
      // The other holds also retain the entries of the one with the highest index.
      var byIndex = Comparator.comparingLong(Hold::index);
      local.remove(Collections.max(local.entrySet(), Map.Entry.comparingByValue(byIndex)).getKey());
    }
  }

  /** Removes a hold, if it exists. */
  public synchronized void release(String name) {
    local.remove(name);
  }

  /** Returns the lowest index that any member holds, or empty if there are no holds. */
  public synchronized OptionalLong minIndex() {
    return LongStream.concat(min(local).stream(), min(remote).stream()).min();
  }

  /** Returns the lowest index among this node's own holds, which it reports to the leader. */
  public synchronized OptionalLong minLocalIndex() {
    return min(local);
  }

  /** Records a follower's {@link #minLocalIndex}. */
  public synchronized void onFollowerReport(String peerId, OptionalLong index) {
    if (index.isPresent()) {
      remote.put(peerId, new Hold(index.getAsLong(), nanoTime.getAsLong()));
    } else {
      remote.remove(peerId);
    }
  }

  /**
   * Records the leader's {@link #minIndex}, which covers all other members. If this node becomes
   * the leader, the value lasts until the former leader reports its own holds, or until it expires.
   */
  public synchronized void onLeaderReport(String peerId, OptionalLong index) {
    remote.clear();
    onFollowerReport(peerId, index);
  }

  private OptionalLong min(Map<String, Hold> holds) {
    long now = nanoTime.getAsLong();
    holds.values().removeIf(hold -> now - hold.updatedNanos() >= EXPIRY.toNanos());
    return holds.values().stream().mapToLong(Hold::index).min();
  }
}
