package io.quorate.harness.drill;

import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The measurements of a drill (a fault-injection test). They are computed only from the recorded
 * history of client operations, the injected faults and the rolled-back writes, so they can be
 * reproduced from the history and rollback files.
 *
 * @param violations the violations and inconclusive results reported by the consistency checkers;
 *     empty if the history is linearizable
 * @param unexplainedViolations the violations and inconclusive results that remain when the
 *     rolled-back writes are removed from the history
 */
record DrillMeasurements(
    List<ProbeWrite> probes,
    WriteAckIntervals gaps,
    RecoveryTimes firstWrites,
    RequestCounts requests,
    WriteAudit audit,
    List<String> violations,
    List<String> unexplainedViolations) {
  private static final int MAX_VIOLATIONS = 20;

  DrillMeasurements {
    probes = List.copyOf(probes);
    violations = List.copyOf(violations);
    unexplainedViolations = List.copyOf(unexplainedViolations);
  }

  static DrillMeasurements of(
      History history,
      String probeKey,
      List<InjectedFault> faults,
      Set<WriteAudit.Put> rolledBack) {
    var probes = ProbeWrite.of(history, probeKey);
    var violations = violations(history);
    return new DrillMeasurements(
        probes,
        WriteAckIntervals.of(probes, faults.getFirst().atNanos()),
        RecoveryTimes.of(history, faults),
        RequestCounts.of(history),
        WriteAudit.of(history),
        violations,
        rolledBack.isEmpty() ? violations : violations(without(rolledBack, history)));
  }

  /**
   * Removes the given writes from a history, together with the reads that returned their values.
   * The result must be checked again. Filtering the violations of the full history would not work,
   * because a checker reports only the first violation of each key.
   */
  private static History without(Set<WriteAudit.Put> writes, History history) {
    return History.of(
        history.operations().stream().filter(each -> !writes.contains(valueOf(each))).toList());
  }

  /** Returns the key and the value that an operation read or tried to write. */
  private static WriteAudit.Put valueOf(Operation operation) {
    var isRead = operation.f().equals(OperationKind.READ);
    return new WriteAudit.Put(operation.key(), isRead ? operation.result() : operation.written());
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
