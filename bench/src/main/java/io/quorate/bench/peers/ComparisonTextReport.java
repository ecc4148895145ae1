package io.quorate.bench.peers;

import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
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
final class ComparisonTextReport {
  private static final String LEGEND =
      """

      Rates are operations per second, as the median [lowest to highest] of the rounds. RATIO divides
      the medians; above 1, Quorate is faster. The other columns are medians for Quorate / the peer.
      CPU is the CPU time per operation of all three nodes + the load generator.
      """;

  private ComparisonTextReport() {}

  static String of(List<StoreComparisonResult> results) {
    var text = new StringBuilder(table(results).toString()).append(LEGEND);
    latencies(results, text);
    meanings(results, text);
    text.append(backgroundLoad(results));
    elections(results, text);
    errors(results, text);
    failures(results, text);
    return text.toString();
  }

  private static Table table(List<StoreComparisonResult> results) {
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

  private static void row(Table table, StoreComparisonResult result, String reason) {
    table.row(
        result.row(), result.mode().configName(), result.peer(), "-", reason, "-", "-", "-", "-");
  }

  private static void row(Table table, Compared it) {
    table.row(
        it.row(),
        it.mode().configName(),
        it.peer(),
        MedianAndRange.of(it.quorate(), BenchmarkRoundResult::opsPerSecond).text(),
        MedianAndRange.of(it.peerRounds(), BenchmarkRoundResult::opsPerSecond).text(),
        "%.2fx".formatted(it.ratio()),
        cpu(it.quorate()) + " / " + cpu(it.peerRounds()),
        millis(it, BenchmarkRoundResult::p50),
        millis(it, BenchmarkRoundResult::p99));
  }

  private static String cpu(List<BenchmarkRoundResult> rounds) {
    return "%.1f+%.1f"
        .formatted(
            MedianAndRange.of(rounds, BenchmarkRoundResult::serverCpu).median(),
            MedianAndRange.of(rounds, BenchmarkRoundResult::clientCpu).median());
  }

  private static String millis(Compared it, ToDoubleFunction<BenchmarkRoundResult> micros) {
    return millis(it.quorate(), micros) + " / " + millis(it.peerRounds(), micros);
  }

  /** Formats the median of a metric in milliseconds, given its values in microseconds. */
  private static String millis(
      List<BenchmarkRoundResult> rounds, ToDoubleFunction<BenchmarkRoundResult> micros) {
    return "%.2f".formatted(MedianAndRange.of(rounds, micros).median() / 1e3);
  }

  private static Stream<Compared> compared(List<StoreComparisonResult> results) {
    return results.stream().filter(Compared.class::isInstance).map(Compared.class::cast);
  }

  /**
   * Appends Quorate's median latency in each replication mode, relative to the first mode measured
   * for the same benchmark case. This shows the cost of waiting for more replicas.
   */
  private static void latencies(List<StoreComparisonResult> results, StringBuilder text) {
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
    rows.forEach((row, modes) -> {
      if (modes.size() < 2) return;
      var first = modes.firstEntry();
      var baseline = MedianAndRange.of(first.getValue(), BenchmarkRoundResult::p50).median();
      var medians = new StringJoiner(", ");
      modes.forEach((mode, rounds) ->
          medians.add(
              "%s %s ms (%.2fx)"
                  .formatted(
                      mode.configName(),
                      millis(rounds, BenchmarkRoundResult::p50),
                      MedianAndRange.of(rounds, BenchmarkRoundResult::p50).median() / baseline)));
      text.append("Quorate's P50 in %s: %s.\n".formatted(row, medians));
    });
  }

  private static void meanings(List<StoreComparisonResult> results, StringBuilder text) {
    var meanings = new TreeMap<String, TreeSet<BenchmarkCase>>();
    compared(results)
        .forEach(it ->
            meanings
                .computeIfAbsent(it.peer() + ": " + it.meaning(), key -> new TreeSet<>())
                .add(it.row()));
    meanings.forEach((meaning, rows) -> text.append("%s %s\n".formatted(meaning, rows)));
  }

  /** Returns a line that reports the CPU usage of everything other than the measured store. */
  private static String backgroundLoad(List<StoreComparisonResult> results) {
    var rounds =
        compared(results)
            .flatMap(it -> Stream.concat(it.quorate().stream(), it.peerRounds().stream()))
            .toList();
    if (rounds.isEmpty()) return "";
    var idleStore = MedianAndRange.of(rounds, BenchmarkRoundResult::idleStoreCores);
    var rest = MedianAndRange.of(rounds, BenchmarkRoundResult::restCores);
    return "Background load: the idle store used %.2f cores (max %.2f), everything else %.2f (max %.2f).\n"
        .formatted(idleStore.median(), idleStore.max(), rest.median(), rest.max());
  }

  private static String opponent(StoreComparisonResult result) {
    return "%s (%s)".formatted(result.peer(), result.mode().configName());
  }

  private static void elections(List<StoreComparisonResult> results, StringBuilder text) {
    if (compared(results).findAny().isEmpty()) return;
    var elections = compared(results).filter(it -> it.elections() > 0).toList();
    if (elections.isEmpty()) text.append("Quorate had no elections during the measurement.\n");
    for (var it : elections) {
      text.append(
          "QUORATE ELECTIONS in %s with %s: %,d.\n"
              .formatted(it.row(), opponent(it), it.elections()));
    }
  }

  private static void errors(List<StoreComparisonResult> results, StringBuilder text) {
    compared(results)
        .forEach(it -> {
          var quorateValue = BenchmarkRoundResult.errors(it.quorate());
          var peerValue = BenchmarkRoundResult.errors(it.peerRounds());
          if (quorateValue + peerValue > 0) {
            text.append(
                "Errors in %s with %s: Quorate %,d, the peer %,d.\n"
                    .formatted(it.row(), opponent(it), quorateValue, peerValue));
          }
        });
  }

  private static void failures(List<StoreComparisonResult> results, StringBuilder text) {
    var reasons = new TreeSet<String>();
    for (var result : results) {
      if (result instanceof Failed it) reasons.add("%s: %s".formatted(opponent(it), it.reason()));
    }
    reasons.forEach(reason -> text.append("SKIPPED: ").append(reason).append('\n'));
  }
}
