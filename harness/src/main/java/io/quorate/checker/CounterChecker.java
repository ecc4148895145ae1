package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Checks counters that start at 0, like Jepsen's counter checker. A read must return at least the
 * sum of the adds acknowledged before it began, and at most the sum of the adds invoked before it
 * completed. A lower value indicates a lost write. A higher value indicates that an add was applied
 * twice, or was applied although it was reported as failed. Reports at most one violation of each
 * kind per key.
 */
public final class CounterChecker implements Checker {
  private final InitialState initial;

  public CounterChecker(InitialState initial) {
    this.initial = initial;
  }

  @Override
  public String name() {
    return "counters";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, operations) -> {
          var adds =
              operations.stream().filter(each -> each.f().equals(OperationKind.ADD)).toList();
          if (!adds.isEmpty()) {
            report.addChecked(operations.size());
            check(key, adds, operations, report);
          }
        });
    return report.build();
  }

  private void check(
      String key, List<Operation> adds, List<Operation> operations, CheckResult.Builder report) {
    if (initial == InitialState.UNKNOWN) {
      report.unknown("key " + key + ": cannot check a counter whose initial value is unknown");
      return;
    }
    var acknowledged = adds.stream().filter(Operation::ok).toList();
    var possible = adds.stream().filter(each -> each.outcome() != Outcome.FAIL).toList();
    var definiteIncrements = new PrefixSums(acknowledged, 1, Operation::returnedAt);
    var definiteDecrements = new PrefixSums(acknowledged, -1, Operation::returnedAt);
    var possibleIncrements = new PrefixSums(possible, 1, Operation::invokedAt);
    var possibleDecrements = new PrefixSums(possible, -1, Operation::invokedAt);
    var lost = false;
    var twice = false;
    for (var read : operations) {
      if (!read.f().equals(OperationKind.READ) || !read.ok()) {
        continue;
      }
      var value = read.result() instanceof Long number ? number : 0;
      var lowerBound =
          definiteIncrements.before(read.invokedAt())
              + possibleDecrements.before(read.returnedAt() + 1);
      var upperBound =
          definiteDecrements.before(read.invokedAt())
              + possibleIncrements.before(read.returnedAt() + 1);
      if (value < lowerBound && !lost) {
        lost = true;
        report.violation(
            new Violation(
                "lost-write",
                key,
                List.of(read),
                "%s returned %d, but the adds acknowledged before it sum to at least %d: an acknowledged add is lost"
                    .formatted(read.describe(), value, lowerBound)));
      } else if (value > upperBound && !twice) {
        twice = true;
        report.violation(
            new Violation(
                "duplicate-application",
                key,
                List.of(read),
                "%s returned %d, but the adds invoked before it completed sum to at most %d: an add was applied twice, or a failed add was applied"
                    .formatted(read.describe(), value, upperBound)));
      }
    }
  }

  /** The running totals of either a counter's increments or its decrements, ordered by time. */
  private static final class PrefixSums {
    private final long[] times;
    private final long[] sums;

    PrefixSums(List<Operation> adds, int sign, ToLongFunction<Operation> time) {
      var sorted =
          adds.stream()
              .filter(add -> Long.signum(amount(add)) == sign)
              .sorted(Comparator.comparingLong(time))
              .toList();
      times = sorted.stream().mapToLong(time).toArray();
      sums = new long[times.length + 1];
      for (var i = 0; i < times.length; i++) {
        sums[i + 1] = sums[i] + amount(sorted.get(i));
      }
    }

    private static long amount(Operation add) {
      return add.argument() instanceof Long number ? number : 0;
    }

    long before(long time) {
      var low = 0;
      var high = times.length;
      while (low < high) {
        var middle = (low + high) >>> 1;
        if (times[middle] < time) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return sums[low];
    }
  }
}
