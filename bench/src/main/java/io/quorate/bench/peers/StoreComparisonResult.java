package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.json.Json;
import io.quorate.server.config.ReplicationMode;
import java.util.List;

/** The result of comparing Quorate with one other store on one benchmark case. */
sealed interface StoreComparisonResult {
  String peer();

  /** Returns the replication mode that both stores used. */
  ReplicationMode mode();

  BenchmarkCase row();

  /** Returns the JSON fields that describe the outcome. Times are in microseconds. */
  Json.Fields outcome();

  default Json.Fields json() {
    return Json.fields()
        .add("row", row().toString())
        .add("mode", mode().configName())
        .add("peer", peer())
        .addAll(outcome());
  }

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

    /** Returns Quorate's median rate divided by the other store's. */
    double ratio() {
      return MedianAndRange.of(quorate, BenchmarkRoundResult::opsPerSecond).median()
          / MedianAndRange.of(peerRounds, BenchmarkRoundResult::opsPerSecond).median();
    }

    @Override
    public Json.Fields outcome() {
      return Json.fields()
          .add("outcome", "compared")
          .add("meaning", meaning)
          .add("ratio", ratio())
          .add("elections", elections)
          .add("quorate_rounds", quorate.stream().map(BenchmarkRoundResult::json).toList())
          .add("peer_rounds", peerRounds.stream().map(BenchmarkRoundResult::json).toList());
    }
  }

  /** A benchmark case or replication mode for which the other store has no equivalent. */
  record NotOffered(String peer, ReplicationMode mode, BenchmarkCase row)
      implements StoreComparisonResult {
    @Override
    public Json.Fields outcome() {
      return Json.fields().add("outcome", "not_offered");
    }
  }

  /**
   * A benchmark case that was not measured because the other store was unavailable or either store
   * failed.
   */
  record Failed(String peer, ReplicationMode mode, BenchmarkCase row, String reason)
      implements StoreComparisonResult {
    @Override
    public Json.Fields outcome() {
      return Json.fields().add("outcome", "failed").add("why", reason);
    }
  }
}
