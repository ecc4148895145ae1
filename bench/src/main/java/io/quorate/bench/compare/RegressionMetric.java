package io.quorate.bench.compare;

import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.MedianAndRange;
import java.util.List;

/**
 * A performance metric on which HEAD is compared with the baseline commit to detect regressions.
 */
enum RegressionMetric {
  /**
   * The nodes' CPU time per operation, which is largely independent of other load on the machine.
   */
  NODES_CPU("the nodes' CPU time per operation is %.1f %% higher") {
    @Override
    double of(BenchmarkRoundResult round) {
      return round.serverCpu();
    }

    @Override
    double percentWorse(double head, double commit) {
      return 100 * (head - commit) / commit;
    }
  },
  RATE("the rate is %.1f %% lower") {
    @Override
    double of(BenchmarkRoundResult round) {
      return round.opsPerSecond();
    }

    @Override
    double percentWorse(double head, double commit) {
      return 100 * (commit - head) / commit;
    }
  };

  private final String messageFormat;

  RegressionMetric(String messageFormat) {
    this.messageFormat = messageFormat;
  }

  abstract double of(BenchmarkRoundResult round);

  /**
   * Returns the percentage by which HEAD's median is worse than the baseline commit's median. The
   * result is negative if HEAD is better.
   */
  abstract double percentWorse(double head, double commit);

  private MedianAndRange spread(List<BenchmarkRoundResult> rounds) {
    return MedianAndRange.of(rounds, this::of);
  }

  double percentWorse(List<BenchmarkRoundResult> head, List<BenchmarkRoundResult> commit) {
    return percentWorse(spread(head).median(), spread(commit).median());
  }

  /**
   * Returns whether the min-max range of this metric on HEAD does not overlap its range on the
   * baseline commit. If so, the difference is unlikely to be noise.
   */
  boolean rangesAreDisjoint(List<BenchmarkRoundResult> head, List<BenchmarkRoundResult> commit) {
    return !spread(head).overlaps(spread(commit));
  }

  String describe(double percent) {
    return messageFormat.formatted(percent);
  }
}
