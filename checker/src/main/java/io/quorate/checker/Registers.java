package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;

/** Which operations of a key belong to which promise. */
final class Registers {
  private Registers() {}

  /** Those of a register; none when the key is a counter. */
  static List<Operation> of(List<Operation> operations) {
    if (operations.stream().anyMatch(each -> each.f().equals(OperationKind.ADD))) {
      return List.of();
    }
    return operations.stream()
        .filter(each -> each.f().equals(OperationKind.READ) || isWrite(each))
        .toList();
  }

  /** Those of them that claim linearizability: all writes, and reads that say nothing else. */
  static List<Operation> linearizable(List<Operation> operations) {
    return of(operations).stream()
        .filter(each -> isWrite(each) || claims(each, "linearizable"))
        .toList();
  }

  static boolean claims(Operation read, String consistency) {
    var claimed = read.details().consistency();
    return (claimed == null ? "linearizable" : claimed).equals(consistency);
  }

  private static boolean isWrite(Operation operation) {
    return operation.f().equals(OperationKind.WRITE)
        || operation.f().equals(OperationKind.CAS)
        || operation.f().equals(OperationKind.DELETE);
  }
}
