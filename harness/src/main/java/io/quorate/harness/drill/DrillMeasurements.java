package io.quorate.harness.drill;

import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import java.util.List;
import java.util.stream.Stream;

/**
 * All that the recorded history says of a drill. A pure function of the history and the strikes, so
 * that anybody with the file can compute it again.
 *
 * @param complaints of the checkers; empty = the history is linearizable
 */
record DrillMeasurements(
    List<Probe> probes,
    Gaps gaps,
    FirstWrites firstWrites,
    Requests requests,
    WriteAudit audit,
    List<String> complaints) {
  private static final int MOST_COMPLAINTS = 20;

  DrillMeasurements {
    probes = List.copyOf(probes);
    complaints = List.copyOf(complaints);
  }

  static DrillMeasurements of(History history, String probeKey, List<InjectedFault> strikes) {
    var probes = Probe.of(history, probeKey);
    return new DrillMeasurements(
        probes,
        Gaps.of(probes, strikes.getFirst().atNanos()),
        FirstWrites.of(history, strikes),
        Requests.of(history),
        WriteAudit.of(history),
        complaints(history));
  }

  boolean linearizable() {
    return complaints.isEmpty();
  }

  private static List<String> complaints(History history) {
    return Checker.all(InitialState.ABSENT).stream()
        .map(checker -> checker.check(history))
        .flatMap(
            report ->
                Stream.concat(
                    report.violations().stream().map(DrillMeasurements::sentence),
                    report.unknowns().stream()))
        .limit(MOST_COMPLAINTS)
        .toList();
  }

  private static String sentence(Violation violation) {
    var key = violation.key();
    return violation.kind() + (key == null ? "" : " of key " + key) + ": " + violation.why();
  }
}
