package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;

/**
 * A linearizable read sees every write that was acknowledged before it was invoked. What {@link
 * LinearizableRegisters} decides exactly is told here in the words of what it means: the write was
 * lost if no read that came later shows it, else the read was stale. At most one of each per key.
 */
public final class AcknowledgedWrites implements Checker {
  @Override
  public String name() {
    return "acknowledged-writes";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, operations) -> check(key, Registers.linearizable(operations), report));
    return report.build();
  }

  private static void check(String key, List<Operation> operations, CheckResult.Builder report) {
    report.looked(operations.size());
    var acknowledged = new Acknowledged(operations);
    for (var read : operations) {
      if (!read.f().equals(OperationKind.READ) || !read.ok()) {
        continue;
      }
      var missed = acknowledged.missedBy(read, read.invokedAt());
      if (missed == null) {
        continue;
      }
      var seenLater =
          operations.stream()
              .anyMatch(
                  each ->
                      each.f().equals(OperationKind.READ)
                          && each.ok()
                          && read.precedes(each)
                          && !acknowledged.isOlder(each, missed));
      report.violation(
          new Violation(
              seenLater ? "stale-read" : "lost-write",
              key,
              List.of(missed, read),
              seenLater
                  ? read.describe()
                      + " returned what "
                      + missed.describe()
                      + " had overwritten and acknowledged before the read began: the read was"
                      + " stale"
                  : missed.describe()
                      + " was acknowledged, and from "
                      + read.describe()
                      + " on no read shows it: the write is lost"));
      return;
    }
  }
}
