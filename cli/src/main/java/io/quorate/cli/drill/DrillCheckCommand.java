package io.quorate.cli.drill;

import io.quorate.checker.CheckResult;
import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import io.quorate.checker.history.HistoryReader;
import io.quorate.checker.history.MalformedHistoryException;
import io.quorate.checker.history.Operation;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code quorate drill check}, which checks a recorded history of client operations for
 * consistency violations.
 */
@Command(
    name = "check",
    description = {
      "Checks a recorded history of a drill or an application for consistency violations.",
      "Covers linearizability, session guarantees, bounded staleness, counters, bank totals,"
          + " list-append transactions, locks, scans and watches.",
      "Multiple files are merged into one history; their timestamps must come from the same clock.",
      "Exit codes: 0 valid; 1 violation found; 2 malformed history; 4 result unknown."
    },
    footer = {
      "",
      "Examples:",
      "  quorate drill check history.jsonl",
      "  gunzip -c history.jsonl.gz | quorate drill check -o json -"
    })
final class DrillCheckCommand extends Subcommand {
  @Parameters(
      arity = "1..*",
      paramLabel = "FILE",
      description = "History file with one JSON object per line, or - for standard input.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--initial",
      paramLabel = "absent|unknown",
      description = "State of the keys before the first operation: absent (default) or unknown.")
  private InitialState initial = InitialState.ABSENT;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of violations to print (default: 20).")
  private int limit = 20;

  @Override
  public Integer call() throws IOException {
    var history = read();
    var results = Checker.all(initial).stream().map(each -> each.check(history)).toList();
    var violations = results.stream().flatMap(each -> each.violations().stream()).toList();
    var unknowns = results.stream().flatMap(each -> each.unknowns().stream()).toList();
    if (output().json()) {
      output().document(json(history, results, violations, unknowns));
    } else {
      printText(history, results, violations, unknowns);
    }
    if (!violations.isEmpty()) return ExitCode.FAILED;
    return unknowns.isEmpty() ? ExitCode.OK : ExitCode.UNKNOWN;
  }

  private History read() throws IOException {
    var operations = new ArrayList<Operation>();
    try {
      for (var file : files) {
        if (file.equals("-")) {
          HistoryReader.read(terminal().in(), "standard input", operations::add);
        } else {
          HistoryReader.read(Path.of(file), operations::add);
        }
      }
    } catch (MalformedHistoryException e) {
      throw CommandFailure.of(ExitCode.USAGE, "MALFORMED_HISTORY", String.valueOf(e.getMessage()));
    }
    return History.of(operations);
  }

  /**
   * Builds the JSON report. If the check was inconclusive, the report sets {@code linearizable} to
   * false.
   */
  private static Json.Fields json(
      History history,
      List<CheckResult> results,
      List<Violation> violations,
      List<String> unknowns) {
    return Json.fields()
        .add("linearizable", violations.isEmpty() && unknowns.isEmpty())
        .add("operations", (long) history.operations().size())
        .add("violations", violations.stream().map(DrillCheckCommand::json).toList())
        .add("unknown", unknowns)
        .add(
            "checks",
            results.stream()
                .filter(each -> each.operations() > 0)
                .map(each ->
                    Json.fields()
                        .add("name", each.checker())
                        .add("operations", each.operations())
                        .add("violations", each.violations().size())
                        .add("unknown", each.unknowns().size()))
                .toList());
  }

  private static Json.Fields json(Violation violation) {
    return Json.fields()
        .add("kind", violation.kind())
        .add("key", violation.key())
        .add("explanation", violation.explanation())
        .add("operations", violation.operations().stream().map(DrillCheckCommand::json).toList());
  }

  private static Json.Fields json(Operation operation) {
    return Json.fields()
        .add("file", operation.source())
        .add("line", operation.invokeLine())
        .add("completed_line", operation.returnLine() == 0 ? null : operation.returnLine())
        .add("process", operation.process())
        .add("f", operation.f())
        .add("value", operation.ok() ? operation.result() : operation.argument())
        .add("outcome", operation.outcome().name().toLowerCase(Locale.ROOT))
        .add("invoked", operation.invokedAt())
        .add("returned", operation.returnedAt() == Long.MAX_VALUE ? null : operation.returnedAt());
  }

  private void printText(
      History history,
      List<CheckResult> results,
      List<Violation> violations,
      List<String> unknowns) {
    for (var violation : violations.subList(0, Math.min(limit, violations.size()))) {
      var key = violation.key();
      output()
          .line(
              "VIOLATION %s%s\n  %s"
                  .formatted(
                      violation.kind(),
                      key == null ? "" : " of key " + key,
                      violation.explanation()));
      violation.operations().forEach(each -> output().line("    " + location(each)));
    }
    if (violations.size() > limit) {
      output().line("... and %,d more".formatted(violations.size() - limit));
    }
    unknowns.forEach(each -> output().line("UNKNOWN " + each));
    var checked =
        results.stream()
            .filter(each -> each.operations() > 0)
            .map(each -> each.checker() + " " + "%,d".formatted(each.operations()))
            .toList();
    output()
        .line(
            "%s: %s (%s)"
                .formatted(
                    verdict(violations, unknowns),
                    PluralFormatter.of(history.operations().size(), "operation"),
                    checked.isEmpty() ? "no checker applies" : String.join(", ", checked)));
  }

  private static String verdict(List<Violation> violations, List<String> unknowns) {
    if (!violations.isEmpty()) return "VIOLATED, " + PluralFormatter.of(violations.size(), "time");
    return unknowns.isEmpty() ? "linearizable" : "UNKNOWN";
  }

  private static String location(Operation operation) {
    var returned =
        operation.returnedAt() == Long.MAX_VALUE ? "never" : "at " + operation.returnedAt();
    return "%s, line %d: %s, invoked at %d, returned %s"
        .formatted(
            operation.source(),
            operation.invokeLine(),
            operation.f(),
            operation.invokedAt(),
            returned);
  }
}
