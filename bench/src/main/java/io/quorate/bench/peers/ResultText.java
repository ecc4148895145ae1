package io.quorate.bench.peers;

import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.quorate.bench.peers.PeerResult.Compared;
import io.quorate.bench.peers.PeerResult.Failed;
import io.quorate.bench.peers.PeerResult.NotOffered;
import io.quorate.bench.turns.BenchmarkCase;
import io.quorate.bench.turns.MedianAndRange;
import io.quorate.bench.turns.RoundResult;
import io.quorate.bench.turns.RoundsText;
import io.quorate.harness.text.Table;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Formats the benchmark results as a text table that shows Quorate's performance relative to each
 * other store, followed by a legend and notes.
 */
final class ResultText {
  private static final String LEGEND =
      """

      Rates are operations per second, as the median [lowest to highest] of the rounds. RATIO divides
      the medians; above 1, Quorate is faster. The other columns are medians for Quorate / the peer.
      CPU is the CPU time per operation of all three nodes + the load generator.
      """;

  private ResultText() {}

  static String of(List<PeerResult> results) {
    var text = new StringBuilder(table(results).toString()).append(LEGEND);
    latencies(results, text);
    meanings(results, text);
    text.append(backgroundLoad(results));
    elections(results, text);
    errors(results, text);
    failures(results, text);
    return text.toString();
  }

  private static Table table(List<PeerResult> results) {
    var table =
        new Table(
            "ROW", "MODE", "PEER", "QUORATE", "PEER'S", "RATIO", "CPU µs", "P50 ms", "P99 ms");
    for (var result : results) {
      switch (result) {
        case Compared it -> row(table, it);
        case NotOffered it -> row(table, it, "not offered");
        case Failed it -> row(table, it, "FAILED");
      }
    }
    return table;
  }

  private static void row(Table table, PeerResult result, String reason) {
    table.row(
        result.row(), result.mode().configName(), result.peer(), "-", reason, "-", "-", "-", "-");
  }

  private static void row(Table table, Compared it) {
    var quorateValue = MedianAndRange.of(it.quorate(), RoundResult::opsPerSecond);
    var peerValue = MedianAndRange.of(it.peerRounds(), RoundResult::opsPerSecond);
    table.row(
        it.row(),
        it.mode().configName(),
        it.peer(),
        RoundsText.rate(it.quorate()),
        RoundsText.rate(it.peerRounds()),
        "%.2fx".formatted(quorateValue.median() / peerValue.median()),
        cpu(it.quorate()) + " / " + cpu(it.peerRounds()),
        millis(it, RoundResult::p50),
        millis(it, RoundResult::p99));
  }

  private static String cpu(List<RoundResult> rounds) {
    return "%.1f+%.1f"
        .formatted(
            MedianAndRange.of(rounds, RoundResult::serverCpu).median(),
            MedianAndRange.of(rounds, RoundResult::clientCpu).median());
  }

  private static String millis(Compared it, ToDoubleFunction<RoundResult> micros) {
    return RoundsText.millis(it.quorate(), micros)
        + " / "
        + RoundsText.millis(it.peerRounds(), micros);
  }

  private static Stream<Compared> compared(List<PeerResult> results) {
    return results.stream().filter(Compared.class::isInstance).map(Compared.class::cast);
  }

  /**
   * Appends Quorate's median latency in each replication mode, relative to the first mode measured
   * for the same benchmark case. This shows the cost of waiting for more replicas.
   */
  private static void latencies(List<PeerResult> results, StringBuilder text) {
    var rows =
        compared(results)
            .collect(
                groupingBy(
                    Compared::row,
                    TreeMap::new,
                    groupingBy(
                        Compared::mode,
                        TreeMap::new,
                        flatMapping(it -> it.quorate().stream(), toList()))));
    rows.forEach(
        (row, modes) -> {
          if (modes.size() < 2) return;
          var first = modes.firstEntry();
          var baseline = MedianAndRange.of(first.getValue(), RoundResult::p50).median();
          var medians = new StringJoiner(", ");
          modes.forEach(
              (mode, rounds) ->
                  medians.add(
                      "%s %s ms (%.2fx)"
                          .formatted(
                              mode.configName(),
                              RoundsText.millis(rounds, RoundResult::p50),
                              MedianAndRange.of(rounds, RoundResult::p50).median() / baseline)));
          text.append("Quorate's P50 in %s: %s.\n".formatted(row, medians));
        });
  }

  private static void meanings(List<PeerResult> results, StringBuilder text) {
    var meanings = new TreeMap<String, TreeSet<BenchmarkCase>>();
    compared(results)
        .forEach(
            it ->
                meanings
                    .computeIfAbsent(it.peer() + ": " + it.meaning(), key -> new TreeSet<>())
                    .add(it.row()));
    meanings.forEach((meaning, rows) -> text.append("%s %s\n".formatted(meaning, rows)));
  }

  private static String backgroundLoad(List<PeerResult> results) {
    return RoundsText.backgroundLoad(
        compared(results)
            .flatMap(it -> Stream.concat(it.quorate().stream(), it.peerRounds().stream()))
            .toList());
  }

  private static String opponent(PeerResult result) {
    return "%s (%s)".formatted(result.peer(), result.mode().configName());
  }

  private static void elections(List<PeerResult> results, StringBuilder text) {
    if (compared(results).findAny().isEmpty()) return;
    var elections = compared(results).filter(it -> it.elections() > 0).toList();
    if (elections.isEmpty()) text.append("Quorate had no elections during the measurement.\n");
    for (var it : elections) {
      text.append(
          "QUORATE ELECTIONS in %s with %s: %,d.\n"
              .formatted(it.row(), opponent(it), it.elections()));
    }
  }

  private static void errors(List<PeerResult> results, StringBuilder text) {
    compared(results)
        .forEach(
            it -> {
              var quorateValue = RoundResult.errors(it.quorate());
              var peerValue = RoundResult.errors(it.peerRounds());
              if (quorateValue + peerValue > 0) {
                text.append(
                    "Errors in %s with %s: Quorate %,d, the peer %,d.\n"
                        .formatted(it.row(), opponent(it), quorateValue, peerValue));
              }
            });
  }

  private static void failures(List<PeerResult> results, StringBuilder text) {
    var reasons = new TreeSet<String>();
    for (var result : results) {
      if (result instanceof Failed it) reasons.add("%s: %s".formatted(opponent(it), it.reason()));
    }
    reasons.forEach(reason -> text.append("SKIPPED: ").append(reason).append('\n'));
  }
}
