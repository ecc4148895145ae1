package io.quorate.bench.measurement;

import java.io.IOException;
import java.util.List;

/** Generates the load of one benchmark case against a store. */
public interface LoadDriver extends AutoCloseable {
  /** Runs one interval of a warm-up, and returns its rate. */
  default double warmUp(int interval, List<ProcessHandle> nodes)
      throws IOException, InterruptedException {
    var seconds = WarmUp.INTERVAL_SECONDS - StandardLoad.settleSeconds(WarmUp.INTERVAL_SECONDS);
    return measure(-interval, seconds, nodes, List.of()).opsPerSecond();
  }

  /**
   * Runs and measures one round of load.
   *
   * @param number the round number, which seeds the choice of keys so that both compared stores get
   *     the same keys. Warm-up rounds have negative numbers, and do not fail if the store stalls.
   * @param nodes the processes of the store being measured
   * @param waiting the processes of the other store in the comparison, which is idle during this
   *     round
   */
  BenchmarkRoundResult measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws IOException, InterruptedException;

  @Override
  void close() throws IOException;
}
