package io.quorate.harness.drill;

import java.util.ArrayList;
import java.util.List;

/**
 * The intervals between consecutive write acknowledgments, as seen by a client thread that writes
 * sequentially during a drill. A long interval indicates an outage. The intervals cover the time
 * from the last acknowledgment before the first fault to the end of the drill.
 *
 * @param all the intervals in chronological order
 */
record WriteAckIntervals(List<Gap> all) {
  WriteAckIntervals {
    all = List.copyOf(all);
  }

  /**
   * The interval between two write acknowledgments, in the monotonic timestamps of the recorded
   * history.
   */
  record Gap(long fromNanos, long toNanos) {
    long nanos() {
      return toNanos - fromNanos;
    }
  }

  static WriteAckIntervals of(List<ProbeWrite> probes, long firstFaultNanos) {
    var gaps = new ArrayList<Gap>();
    var last = Long.MIN_VALUE;
    for (var probe : probes) {
      if (!probe.acknowledged()) continue;
      if (last != Long.MIN_VALUE && probe.endNanos() > firstFaultNanos) {
        gaps.add(new Gap(last, probe.endNanos()));
      }
      last = probe.endNanos();
    }
    // If the last write was never acknowledged, the final outage lasted at least until the client
    // stopped writing.
    if (last != Long.MIN_VALUE && probes.getLast().endNanos() > last) {
      gaps.add(new Gap(last, probes.getLast().endNanos()));
    }
    return new WriteAckIntervals(gaps);
  }

  /**
   * Returns the median interval between write acknowledgments in milliseconds, or 0 if no interval
   * was recorded.
   */
  long p50Ms() {
    if (all.isEmpty()) return 0;
    var sorted = all.stream().map(Gap::nanos).sorted().toList();
    return NanosToMillis.of(sorted.get((sorted.size() - 1) / 2));
  }

  long maxMs() {
    return NanosToMillis.of(all.stream().mapToLong(Gap::nanos).max().orElse(0));
  }
}
