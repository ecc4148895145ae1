package io.quorate.harness.drill;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The times at which writes resumed after each injected fault. If a fault forces a leader change,
 * writes have resumed when a node other than the old leader acknowledges one. Otherwise, they have
 * resumed when a write that started after the fault is acknowledged.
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
