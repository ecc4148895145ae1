package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Implements Jepsen's bank test. Transfers only move money between accounts, so every read of all
 * balances must have the same total and the same accounts as the first read. A difference means
 * that a transfer was partially applied or partially observed. Reports at most ten violations.
 */
public final class BankChecker implements Checker {
  private static final int MAX_VIOLATIONS = 10;

  @Override
  public String name() {
    return "bank-totals";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    var reads =
        history.operations(OperationKind.BALANCES).stream()
            .filter(Operation::ok)
            .sorted(Comparator.comparingLong(Operation::invokedAt))
            .toList();
    report.addChecked(reads.size());
    reads.stream()
        .skip(1)
        .filter(each -> differs(reads.get(0), each))
        .limit(MAX_VIOLATIONS)
        .forEach(each ->
            report.violation(
                new Violation(
                    "bank-total",
                    null,
                    List.of(reads.get(0), each),
                    "%s has a total of %d in %d accounts, but the total was %d in %d accounts on line %d: a transfer was not atomic"
                        .formatted(
                            each.describe(),
                            total(each),
                            balances(each).size(),
                            total(reads.get(0)),
                            balances(reads.get(0)).size(),
                            reads.get(0).invokeLine()))));
    return report.build();
  }

  private static boolean differs(Operation first, Operation other) {
    return total(first) != total(other)
        || !balances(first).keySet().equals(balances(other).keySet());
  }

  private static long total(Operation read) {
    return balances(read).values().stream().mapToLong(each -> (Long) each).sum();
  }

  private static Map<?, ?> balances(Operation read) {
    return read.result() instanceof Map<?, ?> map ? map : Map.of();
  }
}
