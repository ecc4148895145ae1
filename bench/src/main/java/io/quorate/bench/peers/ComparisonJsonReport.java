package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
import io.quorate.json.Json;

/**
 * Formats the result of comparing Quorate with another store as JSON, including every measurement
 * round. Times are in microseconds.
 */
final class ComparisonJsonReport {
  private ComparisonJsonReport() {}

  static Json.Fields of(StoreComparisonResult result) {
    var fields =
        Json.fields()
            .add("row", result.row().toString())
            .add("mode", result.mode().configName())
            .add("peer", result.peer());
    return switch (result) {
      case Compared it ->
          fields
              .add("outcome", "compared")
              .add("meaning", it.meaning())
              .add("ratio", ratio(it))
              .add("elections", it.elections())
              .add("quorate_rounds", it.quorate().stream().map(BenchmarkRoundResult::json).toList())
              .add(
                  "peer_rounds", it.peerRounds().stream().map(BenchmarkRoundResult::json).toList());
      case NotOffered it -> fields.add("outcome", "not_offered");
      case Failed it -> fields.add("outcome", "failed").add("why", it.reason());
    };
  }

  private static double ratio(Compared it) {
    return MedianAndRange.of(it.quorate(), BenchmarkRoundResult::opsPerSecond).median()
        / MedianAndRange.of(it.peerRounds(), BenchmarkRoundResult::opsPerSecond).median();
  }
}
