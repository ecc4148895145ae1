package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.server.config.ReplicationMode;
import java.util.List;

/** The result of comparing Quorate with one other store on one benchmark case. */
sealed interface StoreComparisonResult {
  String peer();

  /** Returns the replication mode that both stores used. */
  ReplicationMode mode();

  BenchmarkCase row();

  /**
   * A benchmark case that was measured on both stores.
   *
   * @param meaning a description of how the other store performs the operation
   * @param elections the increase in Quorate's term during the measurement, including the warm-up
   */
  record Compared(
      String peer,
      ReplicationMode mode,
      BenchmarkCase row,
      String meaning,
      List<BenchmarkRoundResult> quorate,
      List<BenchmarkRoundResult> peerRounds,
      long elections)
      implements StoreComparisonResult {
    public Compared {
      quorate = List.copyOf(quorate);
      peerRounds = List.copyOf(peerRounds);
    }
  }

  /** A benchmark case or replication mode for which the other store has no equivalent. */
  record NotOffered(String peer, ReplicationMode mode, BenchmarkCase row)
      implements StoreComparisonResult {}

  /**
   * A benchmark case that was not measured because the other store was unavailable or either store
   * failed.
   */
  record Failed(String peer, ReplicationMode mode, BenchmarkCase row, String reason)
      implements StoreComparisonResult {}
}
