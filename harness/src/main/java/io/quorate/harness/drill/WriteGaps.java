package io.quorate.harness.drill;

import java.util.ArrayList;
import java.util.List;

/**
 * The intervals between consecutive acknowledged writes of the probe (the client thread that
 * measures availability), from the last acknowledgment before the first fault to the end of the
 * drill.
 *
 * @param all the gaps in chronological order
 */
record WriteGaps(List<Gap> all) {
  WriteGaps {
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

  static WriteGaps of(List<ProbeWrite> probes, long firstFaultNanos) {
    var gaps = new ArrayList<Gap>();
    var last = Long.MIN_VALUE;
    for (var probe : probes) {
      if (!probe.acknowledged()) continue;
      if (last != Long.MIN_VALUE && probe.endNanos() > firstFaultNanos) {
        gaps.add(new Gap(last, probe.endNanos()));
      }
      last = probe.endNanos();
    }
    // If the last write was not acknowledged, the final gap lasts at least until the probe
    // stopped.
    if (last != Long.MIN_VALUE && probes.getLast().endNanos() > last) {
      gaps.add(new Gap(last, probes.getLast().endNanos()));
    }
    return new WriteGaps(gaps);
  }

  /** Returns the median gap in milliseconds, or 0 if there are no gaps. */
  long p50Ms() {
    if (all.isEmpty()) return 0;
    var sorted = all.stream().map(Gap::nanos).sorted().toList();
    return MillisConversion.of(sorted.get((sorted.size() - 1) / 2));
  }

  long maxMs() {
    return MillisConversion.of(all.stream().mapToLong(Gap::nanos).max().orElse(0));
  }
}
