package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Checks the staleness that reads report. A read that claims to be at most <i>n</i> ms stale must
 * not return a value that was overwritten by a write acknowledged more than <i>n</i> ms before the
 * read began. The claim is checked regardless of the read's consistency level. Reports at most one
 * violation per key.
 */
public final class BoundedStalenessChecker implements Checker {
  @Override
  public String name() {
    return "bounded-staleness";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach(
            (key, operations) -> check(key, SingleKeyOperationSelector.of(operations), report));
    return report.build();
  }

  private static void check(String key, List<Operation> operations, CheckResult.Builder report) {
    var claims =
        operations.stream()
            .filter(each -> each.ok() && each.details().stalenessMs() != null)
            .toList();
    if (claims.isEmpty()) {
      return;
    }
    report.addChecked(claims.size());
    var acknowledged = new AcknowledgedWriteIndex(operations);
    for (var read : claims) {
      var bound = read.details().stalenessMs();
      if (bound == null || bound < 0 || !read.f().equals(OperationKind.READ)) {
        continue;
      }
      var missed =
          acknowledged.missedBy(read, read.invokedAt() - TimeUnit.MILLISECONDS.toNanos(bound));
      if (missed != null) {
        report.violation(
            new Violation(
                "staleness-bound",
                key,
                List.of(missed, read),
                "%s claims to be at most %d ms old, but %s was acknowledged %d ms before it began"
                    .formatted(
                        read.describe(),
                        bound,
                        missed.describe(),
                        TimeUnit.NANOSECONDS.toMillis(read.invokedAt() - missed.returnedAt()))));
        return;
      }
    }
  }
}
