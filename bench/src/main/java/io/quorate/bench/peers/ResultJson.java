package io.quorate.bench.peers;

import io.quorate.bench.peers.PeerResult.Compared;
import io.quorate.bench.peers.PeerResult.Failed;
import io.quorate.bench.peers.PeerResult.NotOffered;
import io.quorate.bench.turns.MedianAndRange;
import io.quorate.bench.turns.RoundResult;
import io.quorate.json.Json;

/**
 * Formats the result of comparing Quorate with another store as JSON, including every measurement
 * round. Times are in microseconds.
 */
final class ResultJson {
  private ResultJson() {}

  static Json.Fields of(PeerResult result) {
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
              .add("quorate_rounds", it.quorate().stream().map(RoundResult::json).toList())
              .add("peer_rounds", it.peerRounds().stream().map(RoundResult::json).toList());
      case NotOffered it -> fields.add("outcome", "not_offered");
      case Failed it -> fields.add("outcome", "failed").add("why", it.reason());
    };
  }

  private static double ratio(Compared it) {
    return MedianAndRange.of(it.quorate(), RoundResult::opsPerSecond).median()
        / MedianAndRange.of(it.peerRounds(), RoundResult::opsPerSecond).median();
  }
}
