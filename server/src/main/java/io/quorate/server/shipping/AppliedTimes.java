package io.quorate.server.shipping;

import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Remembers when this node applied the entries that one mirror has not confirmed yet, to measure
 * the mirror's lag on this node's clock. Thread-safe.
 */
final class AppliedTimes {
  private static final int MAX_SAMPLES = 1024;

  /** The time at which each index was first seen to be applied. */
  private final TreeMap<Long, Long> samples = new TreeMap<>();

  /** The last index that was applied before sampling began. */
  private final long firstIndex;

  private long lastIndex;

  AppliedTimes(long appliedIndex) {
    this.firstIndex = appliedIndex;
    this.lastIndex = appliedIndex;
  }

  synchronized void onApplied(long index, long nowNanos) {
    if (index > lastIndex) {
      lastIndex = index;
      // At the limit, extend the newest sample. This can only overstate the lag.
      samples.put(
          index, samples.size() < MAX_SAMPLES ? nowNanos : samples.pollLastEntry().getValue());
    }
  }

  /**
   * Returns the age of the oldest entry after {@code mirrorIndex} in milliseconds, 0 if there is
   * none, or empty if it is unknown. Forgets the earlier entries.
   */
  synchronized OptionalLong lagMs(long mirrorIndex, long nowNanos) {
    if (mirrorIndex < firstIndex) {
      return OptionalLong.empty();
    }
    samples.headMap(mirrorIndex, true).clear();
    Map.Entry<Long, Long> oldest = samples.firstEntry();
    return OptionalLong.of(
        oldest == null ? 0 : Math.max(0, nowNanos - oldest.getValue()) / 1_000_000);
  }
}
