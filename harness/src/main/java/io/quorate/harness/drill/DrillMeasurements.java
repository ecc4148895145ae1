package io.quorate.harness.drill;

import io.quorate.checker.Checker;
import io.quorate.checker.InitialState;
import io.quorate.checker.Violation;
import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The measurements of a drill. They are computed only from the recorded history of client
 * operations, the injected faults and the rolled-back writes, so they can be reproduced from the
 * history and rollback files.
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
        .flatMap(report ->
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

  /**
   * The times at which writes resumed after each injected fault. If a fault forces a leader change,
   * writes have resumed when a node other than the old leader acknowledges one. Otherwise, they
   * have resumed when a write that started after the fault is acknowledged.
   *
   * @param all one acknowledgment time per fault, in nanoseconds on the clock that timestamps the
   *     recorded operations; an element is empty if no write was acknowledged after the fault
   */
  record RecoveryTimes(List<Optional<Long>> all) {
    RecoveryTimes {
      all = List.copyOf(all);
    }

    /** Finds the first acknowledged write after each fault in the history. */
    static RecoveryTimes of(History history, List<InjectedFault> faults) {
      var writes =
          history.operations().stream()
              .filter(operation -> operation.ok() && operation.mutates())
              .sorted(Comparator.comparingLong(Operation::returnedAt))
              .toList();
      return new RecoveryTimes(faults.stream().map(fault -> after(fault, writes)).toList());
    }

    private static Optional<Long> after(InjectedFault fault, List<Operation> writes) {
      return writes.stream()
          .filter(write -> isAfterFault(write, fault))
          .map(Operation::returnedAt)
          .findFirst();
    }

    private static boolean isAfterFault(Operation write, InjectedFault fault) {
      return fault.newLeader()
          ? write.returnedAt() >= fault.atNanos() && !fault.node().equals(write.details().node())
          : write.invokedAt() >= fault.atNanos();
    }

    /**
     * Returns the longest time, in milliseconds, from the injection of a fault to the next
     * acknowledged write. Returns empty if writes never resumed after one of the faults.
     */
    Optional<Long> worstMs(List<InjectedFault> faults) {
      var worst = 0L;
      for (var i = 0; i < faults.size(); i++) {
        var at = all.get(i);
        if (at.isEmpty()) return Optional.empty();
        worst = Math.max(worst, at.get() - faults.get(i).atNanos());
      }
      return Optional.of(NanosToMillis.of(worst));
    }
  }

  /**
   * The number of workload requests by outcome.
   *
   * @param failed the number of requests that were definitely not applied
   * @param unknown the number of requests that may have been applied
   * @param retried the number of requests, of any outcome, that the client sent more than once
   */
  record RequestCounts(long ok, long failed, long unknown, long retried) {
    static RequestCounts of(History history) {
      var all = history.operations();
      return new RequestCounts(
          count(all, Outcome.OK),
          count(all, Outcome.FAIL),
          count(all, Outcome.INFO),
          all.stream().filter(operation -> operation.details().attempts() != null).count());
    }

    private static long count(List<Operation> all, Outcome outcome) {
      return all.stream().filter(operation -> operation.outcome() == outcome).count();
    }
  }

  /**
   * The intervals between consecutive write acknowledgments, as seen by a client thread that writes
   * sequentially during a drill. A long interval indicates an outage. The intervals cover the time
   * from the last acknowledgment before the first fault to the end of the drill.
   *
   * @param all the intervals in chronological order
   */
  record WriteAckIntervals(List<Gap> all) {
    WriteAckIntervals {
      all = List.copyOf(all);
    }

    /**
     * The interval between two write acknowledgments, in the monotonic timestamps of the recorded
     * history.
     */
    record Gap(long fromNanos, long toNanos) {
      long nanos() {
        return toNanos - fromNanos;
      }
    }

    static WriteAckIntervals of(List<ProbeWrite> probes, long firstFaultNanos) {
      var gaps = new ArrayList<Gap>();
      var last = Long.MIN_VALUE;
      for (var probe : probes) {
        if (!probe.acknowledged()) continue;
        if (last != Long.MIN_VALUE && probe.endNanos() > firstFaultNanos) {
          gaps.add(new Gap(last, probe.endNanos()));
        }
        last = probe.endNanos();
      }
      // If the last write was never acknowledged, the final outage lasted at least until the client
      // stopped writing.
      if (last != Long.MIN_VALUE && probes.getLast().endNanos() > last) {
        gaps.add(new Gap(last, probes.getLast().endNanos()));
      }
      return new WriteAckIntervals(gaps);
    }

    /**
     * Returns the median interval between write acknowledgments in milliseconds, or 0 if no
     * interval was recorded.
     */
    long p50Ms() {
      if (all.isEmpty()) return 0;
      var sorted = all.stream().map(Gap::nanos).sorted().toList();
      return NanosToMillis.of(sorted.get((sorted.size() - 1) / 2));
    }

    long maxMs() {
      return NanosToMillis.of(all.stream().mapToLong(Gap::nanos).max().orElse(0));
    }
  }
}
