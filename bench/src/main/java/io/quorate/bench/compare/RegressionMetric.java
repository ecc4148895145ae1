package io.quorate.bench.compare;

import io.quorate.bench.turns.Round;
import io.quorate.bench.turns.Spread;
import java.util.List;

/** A metric that is checked for regressions. */
enum RegressionMetric {
  /**
   * The nodes' CPU time per operation, which is largely independent of other load on the machine.
   */
  NODES_CPU("the nodes' CPU time per operation is %.1f %% higher") {
    @Override
    double of(Round round) {
      return round.serverCpu();
    }

    @Override
    double percentWorse(double head, double commit) {
      return 100 * (head - commit) / commit;
    }
  },
  RATE("the rate is %.1f %% lower") {
    @Override
    double of(Round round) {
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

  abstract double of(Round round);

  /**
   * Returns by how many percent HEAD's median is worse than the baseline's. The result is negative
   * if HEAD is better.
   */
  abstract double percentWorse(double head, double commit);

  private Spread spread(List<Round> rounds) {
    return Spread.of(rounds, this::of);
  }

  double percentWorse(List<Round> head, List<Round> commit) {
    return percentWorse(spread(head).median(), spread(commit).median());
  }

  /**
   * Returns whether this metric's range (minimum to maximum) over HEAD's rounds is disjoint from
   * its range over the baseline's rounds.
   */
  boolean rangesAreDisjoint(List<Round> head, List<Round> commit) {
    return !spread(head).overlaps(spread(commit));
  }

  String describe(double percent) {
    return messageFormat.formatted(percent);
  }
}
