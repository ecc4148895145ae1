package io.quorate.harness.drill;

import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import java.util.List;
import java.util.stream.Stream;

/**
 * The measurements of a drill (a fault-injection test). They are computed only from the recorded
 * history of client operations and the list of injected faults, so they can be reproduced from the
 * history file.
 *
 * @param violations the violations and inconclusive results reported by the consistency checkers;
 *     empty if the history is linearizable
 */
record DrillMeasurements(
    List<ProbeWrite> probes,
    WriteAckIntervals gaps,
    RecoveryTimes firstWrites,
    RequestCounts requests,
    WriteAudit audit,
    List<String> violations) {
  private static final int MAX_VIOLATIONS = 20;

  DrillMeasurements {
    probes = List.copyOf(probes);
    violations = List.copyOf(violations);
  }

  static DrillMeasurements of(History history, String probeKey, List<InjectedFault> faults) {
    var probes = ProbeWrite.of(history, probeKey);
    return new DrillMeasurements(
        probes,
        WriteAckIntervals.of(probes, faults.getFirst().atNanos()),
        RecoveryTimes.of(history, faults),
        RequestCounts.of(history),
        WriteAudit.of(history),
        violations(history));
  }

  boolean linearizable() {
    return violations.isEmpty();
  }

  private static List<String> violations(History history) {
    return Checker.all(InitialState.ABSENT).stream()
        .map(checker -> checker.check(history))
        .flatMap(
            report ->
                Stream.concat(
                    report.violations().stream().map(DrillMeasurements::describe),
                    report.unknowns().stream()))
        .limit(MAX_VIOLATIONS)
        .toList();
  }

  private static String describe(Violation violation) {
    var key = violation.key();
    return violation.kind()
        + (key == null ? "" : " of key " + key)
        + ": "
        + violation.explanation();
  }
}
