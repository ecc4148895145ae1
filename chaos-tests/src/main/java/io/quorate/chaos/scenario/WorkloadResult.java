package io.quorate.chaos.scenario;

import io.quorate.chaos.workload.Workload;
import io.quorate.checker.CheckResult;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** The results of running the consistency checkers on the operation history of one workload. */
public record WorkloadResult(String workload, int operations, List<CheckResult> reports) {
  public WorkloadResult {
    reports = List.copyOf(reports);
  }

  public static WorkloadResult of(Workload workload, List<Path> files) throws IOException {
    var history = History.read(files.toArray(Path[]::new));
    return new WorkloadResult(
        workload.name(),
        history.operations().size(),
        workload.checkers().stream().map(checker -> checker.check(history)).toList());
  }

  public List<Violation> violations() {
    return reports.stream().flatMap(report -> report.violations().stream()).toList();
  }

  /**
   * Returns whether the history passed every checker. An inconclusive checker, or a checker that
   * had no operations to check, counts as a failure.
   */
  public boolean isValid() {
    return reports.stream().allMatch(report -> report.isValid() && report.operations() > 0);
  }

  @Override
  public String toString() {
    return reports.stream()
        .map(report ->
            "%s: %,d of %,d operations, %d violations, %d unknown%s"
                .formatted(
                    report.checker(),
                    report.operations(),
                    operations,
                    report.violations().size(),
                    report.unknowns().size(),
                    details(report)))
        .collect(Collectors.joining("; "));
  }

  private static String details(CheckResult report) {
    var violationLines =
        report.violations().stream()
            .limit(5)
            .map(finding ->
                "\n  " + finding.kind() + " of " + finding.key() + ": " + finding.explanation())
            .collect(Collectors.joining());
    return violationLines
        + report.unknowns().stream()
            .limit(5)
            .map(finding -> "\n  " + finding)
            .collect(Collectors.joining());
  }
}
