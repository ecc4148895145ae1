package io.quorate.bench.peers;

import static java.util.stream.Collectors.flatMapping;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.quorate.bench.peers.Result.Compared;
import io.quorate.bench.peers.Result.Failed;
import io.quorate.bench.peers.Result.NotOffered;
import io.quorate.bench.turns.Round;
import io.quorate.bench.turns.RoundsText;
import io.quorate.bench.turns.Row;
import io.quorate.bench.turns.Spread;
import io.quorate.harness.text.Table;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The results for people: a table of ratios, and below it what must be known to read it. */
final class ResultText {
  private static final String LEGEND =
      """

      Rates: operations a second, median [lowest to highest] of the rounds. Ratio: of the medians;
      above 1 Quorate did more. All else: medians, Quorate / peer. CPU: processor time of an
      operation, all three nodes + the generator.
      """;

  private ResultText() {}

  static String of(List<Result> results) {
    var text = new StringBuilder(table(results).toString()).append(LEGEND);
    latencies(results, text);
    meanings(results, text);
    text.append(surroundings(results));
    elections(results, text);
    errors(results, text);
    failures(results, text);
    return text.toString();
  }

  private static Table table(List<Result> results) {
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

  private static void row(Table table, Result result, String why) {
    table.row(
        result.row(), result.mode().configName(), result.peer(), "-", why, "-", "-", "-", "-");
  }

  private static void row(Table table, Compared it) {
    var our = Spread.of(it.quorate(), Round::opsPerSecond);
    var their = Spread.of(it.theirs(), Round::opsPerSecond);
    table.row(
        it.row(),
        it.mode().configName(),
        it.peer(),
        RoundsText.rate(it.quorate()),
        RoundsText.rate(it.theirs()),
        "%.2fx".formatted(our.median() / their.median()),
        cpu(it.quorate()) + " / " + cpu(it.theirs()),
        millis(it, Round::p50),
        millis(it, Round::p99));
  }

  private static String cpu(List<Round> rounds) {
    return "%.1f+%.1f"
        .formatted(
            Spread.of(rounds, Round::serverCpu).median(),
            Spread.of(rounds, Round::clientCpu).median());
  }

  private static String millis(Compared it, ToDoubleFunction<Round> micros) {
    return RoundsText.millis(it.quorate(), micros) + " / " + RoundsText.millis(it.theirs(), micros);
  }

  private static Stream<Compared> compared(List<Result> results) {
    return results.stream().filter(Compared.class::isInstance).map(Compared.class::cast);
  }

  /** What waiting for more members costs Quorate, beside the first mode of a row. */
  private static void latencies(List<Result> results, StringBuilder text) {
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
          var least = Spread.of(first.getValue(), Round::p50).median();
          var medians = new StringJoiner(", ");
          modes.forEach(
              (mode, rounds) ->
                  medians.add(
                      "%s %s ms (%.2fx)"
                          .formatted(
                              mode.configName(),
                              RoundsText.millis(rounds, Round::p50),
                              Spread.of(rounds, Round::p50).median() / least)));
          text.append("Quorate's P50 in %s: %s.\n".formatted(row, medians));
        });
  }

  private static void meanings(List<Result> results, StringBuilder text) {
    var meanings = new TreeMap<String, TreeSet<Row>>();
    compared(results)
        .forEach(
            it ->
                meanings
                    .computeIfAbsent(it.peer() + ": " + it.meaning(), each -> new TreeSet<>())
                    .add(it.row()));
    meanings.forEach((meaning, rows) -> text.append("%s %s\n".formatted(meaning, rows)));
  }

  private static String surroundings(List<Result> results) {
    return RoundsText.surroundings(
        compared(results)
            .flatMap(it -> Stream.concat(it.quorate().stream(), it.theirs().stream()))
            .toList());
  }

  private static String opponent(Result result) {
    return "%s (%s)".formatted(result.peer(), result.mode().configName());
  }

  private static void elections(List<Result> results, StringBuilder text) {
    if (compared(results).findAny().isEmpty()) return;
    var elections = compared(results).filter(it -> it.elections() > 0).toList();
    if (elections.isEmpty()) text.append("Quorate had no election meanwhile.\n");
    for (var it : elections) {
      text.append(
          "ELECTIONS OF QUORATE in %s with %s: %,d.\n"
              .formatted(it.row(), opponent(it), it.elections()));
    }
  }

  private static void errors(List<Result> results, StringBuilder text) {
    compared(results)
        .forEach(
            it -> {
              var our = Round.errors(it.quorate());
              var their = Round.errors(it.theirs());
              if (our + their > 0) {
                text.append(
                    "Errors in %s with %s: Quorate %,d, the peer %,d.\n"
                        .formatted(it.row(), opponent(it), our, their));
              }
            });
  }

  private static void failures(List<Result> results, StringBuilder text) {
    var whys = new TreeSet<String>();
    for (var result : results) {
      if (result instanceof Failed it) whys.add("%s: %s".formatted(opponent(it), it.why()));
    }
    whys.forEach(why -> text.append("LEFT OUT: ").append(why).append('\n'));
  }
}
