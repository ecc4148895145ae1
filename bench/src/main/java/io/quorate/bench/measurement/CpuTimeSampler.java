package io.quorate.bench.measurement;

import io.quorate.harness.load.PerSecondSample;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Samples CPU times at the start and end of the measured part of a load run. */
final class CpuTimeSampler implements Consumer<PerSecondSample> {
  private final List<ProcessHandle> measured;
  private final List<ProcessHandle> waiting;
  private final int first;
  private final int last;
  private @Nullable CpuTimes begin;
  private @Nullable CpuTimes end;

  /**
   * Creates a sampler that measures CPU time between two points of a load run: the end of second
   * {@code first} and the end of second {@code last}.
   */
  CpuTimeSampler(List<ProcessHandle> measured, List<ProcessHandle> waiting, int first, int last) {
    this.measured = measured;
    this.waiting = waiting;
    this.first = first;
    this.last = last;
  }

  @Override
  public void accept(PerSecondSample second) {
    if (second.number() == first) begin = CpuTimes.now(measured, waiting);
    if (second.number() == last) end = CpuTimes.now(measured, waiting);
  }

  /**
   * Returns the CPU time used during the measured part of the load run. The run must have
   * completed.
   */
  CpuTimes used() {
    var before = begin;
    var after = end;
    if (before == null || after == null)
      throw new IllegalStateException(
          "the load run ended before the final CPU time sample was taken");
    return after.since(before);
  }
}
