package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;

/**
 * Selects from a key's history the reads, writes, compare-and-sets and deletes, which the checkers
 * treat as operations on a register.
 */
final class SingleKeyOperationSelector {
  private SingleKeyOperationSelector() {}

  /**
   * Returns the reads, writes, compare-and-sets and deletes among a key's operations. Returns an
   * empty list if the key is used as a counter, because counters have their own checker.
   */
  static List<Operation> of(List<Operation> operations) {
    if (operations.stream().anyMatch(each -> each.f().equals(OperationKind.ADD))) {
      return List.of();
    }
    return operations.stream()
        .filter(each -> each.f().equals(OperationKind.READ) || isWrite(each))
        .toList();
  }

  /**
   * Returns the register operations that must be linearizable: all writes, and reads that do not
   * specify another consistency level.
   */
  static List<Operation> linearizable(List<Operation> operations) {
    return of(operations).stream()
        .filter(each -> isWrite(each) || hasConsistency(each, "linearizable"))
        .toList();
  }

  static boolean hasConsistency(Operation read, String consistency) {
    var claimed = read.details().consistency();
    return (claimed == null ? "linearizable" : claimed).equals(consistency);
  }

  private static boolean isWrite(Operation operation) {
    return operation.f().equals(OperationKind.WRITE)
        || operation.f().equals(OperationKind.CAS)
        || operation.f().equals(OperationKind.DELETE);
  }
}
