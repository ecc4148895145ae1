package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;

/**
 * Checks that a linearizable read observes every write acknowledged before the read was invoked.
 * {@link LinearizabilityChecker} detects the same anomalies exactly; this checker classifies them.
 * It reports a lost write if no later read observes the write, and a stale read otherwise. Reports
 * at most one violation per key.
 */
public final class LostWriteChecker implements Checker {
  @Override
  public String name() {
    return "acknowledged-writes";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, operations) ->
            check(key, SingleKeyOperationSelector.linearizable(operations), report));
    return report.build();
  }

  private static void check(String key, List<Operation> operations, CheckResult.Builder report) {
    report.addChecked(operations.size());
    var acknowledged = new AcknowledgedWriteIndex(operations);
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
              .anyMatch(each ->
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
                      + " is a stale read: the value was overwritten by "
                      + missed.describe()
                      + ", which was acknowledged before the read began"
                  : missed.describe()
                      + " was acknowledged, but neither "
                      + read.describe()
                      + " nor any later read observes it: the write is lost"));
      return;
    }
  }
}
