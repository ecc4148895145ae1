package io.quorate.checker;

import io.quorate.checker.LinearizationSearch.Verdict;
import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that each key is a linearizable register with read, write, compare-and-set and delete
 * operations. Keys are checked independently, which the locality theorem allows (Herlihy &amp;
 * Wing, "Linearizability", 1990). A write with an expected version must directly follow the write
 * that created that version, if that write is known. Counter keys and reads at weaker consistency
 * levels are left to other checkers.
 *
 * <p>The result is exact. A history is linearizable if the search finds a linearization, violated
 * if none exists, and unknown if the search exceeds its budget.
 */
public final class LinearizabilityChecker implements Checker {
  /**
   * The default limit on the steps of the linearization search for one key. This many steps take a
   * few seconds.
   */
  public static final long DEFAULT_BUDGET = 20_000_000;

  private final InitialState initial;
  private final long budget;

  public LinearizabilityChecker(InitialState initial) {
    this(initial, DEFAULT_BUDGET);
  }

  /** Creates a checker that takes at most {@code budget} search steps per key. */
  public LinearizabilityChecker(InitialState initial, long budget) {
    this.initial = initial;
    this.budget = budget;
  }

  @Override
  public String name() {
    return "linearizable-registers";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, all) -> {
          var relevant = SingleKeyOperationSelector.linearizable(all);
          report.addChecked(relevant.size());
          if (!relevant.isEmpty()) {
            check(key, relevant, report);
          }
        });
    if (history.allDropped()) {
      report.unknown("the recorder dropped operations of too many keys: no key can be checked");
    }
    for (var key : history.droppedKeys()) {
      report.unknown(
          "key " + key + ": the recorder dropped operations, so the key cannot be checked");
    }
    return report.build();
  }

  private void check(String key, List<Operation> operations, CheckResult.Builder report) {
    var directViolation = checkWithoutSearch(key, operations);
    if (directViolation.isPresent()) {
      report.violation(directViolation.get());
      return;
    }
    var register = RegisterHistory.of(key, operations, initial);
    LinearizationSearch.DeadEnd deadEnd = null;
    for (var state : initialStates(register)) {
      var search = new LinearizationSearch(register, state, budget);
      var verdict = search.run();
      if (verdict == Verdict.LINEARIZABLE) {
        return;
      }
      if (verdict == Verdict.UNKNOWN) {
        report.unknown(
            String.format(
                Locale.ROOT,
                "key %s: unknown: budget exceeded: %,d search steps were not enough for %,d"
                    + " operations",
                key,
                budget,
                operations.size()));
        return;
      }
      var found = Objects.requireNonNull(search.deadEnd());
      deadEnd = deadEnd == null || found.linearized() > deadEnd.linearized() ? found : deadEnd;
    }
    report.violation(violation(key, Objects.requireNonNull(deadEnd)));
  }

  /**
   * Looks for obvious violations, such as a read of a value that was never written. These checks
   * run before the linearization search because they give more precise explanations.
   */
  private Optional<Violation> checkWithoutSearch(String key, List<Operation> operations) {
    var versions = new VersionConsistencyCheck(key, operations).violation();
    return versions.isPresent() || initial == InitialState.UNKNOWN
        ? versions
        : neverWritten(key, operations);
  }

  private static Optional<Violation> neverWritten(String key, List<Operation> operations) {
    var writers = new HashMap<Object, Operation>();
    for (var operation : operations) {
      var writes =
          !operation.f().equals(OperationKind.READ) && !operation.f().equals(OperationKind.DELETE);
      if (writes && operation.written() != null) {
        writers.merge(
            operation.written(),
            operation,
            (one, other) -> one.outcome() == Outcome.FAIL ? other : one);
      }
    }
    for (var read : operations) {
      var value = read.result();
      if (!read.f().equals(OperationKind.READ) || !read.ok() || value == null) {
        continue;
      }
      var writer = writers.get(value);
      if (writer == null) {
        return Optional.of(
            new Violation(
                "not-linearizable",
                key,
                List.of(read),
                read.describe()
                    + " returned a value that was never written; if the key existed before the"
                    + " recording began, set the initial state to unknown"));
      }
      if (!writer.mutates()) {
        return Optional.of(
            new Violation(
                "not-linearizable",
                key,
                List.of(writer, read),
                read.describe()
                    + " returned the value of "
                    + writer.describe()
                    + ", which was reported as failed and must not be visible"));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the possible initial values of the register, encoded as integers. If the initial value
   * is unknown, any value observed before the first write definitely took effect is a candidate.
   * One extra candidate stands for a value that no operation observed.
   */
  private Set<Integer> initialStates(RegisterHistory register) {
    var states = new LinkedHashSet<Integer>();
    if (initial == InitialState.ABSENT) {
      states.add(RegisterHistory.ABSENT);
      return states;
    }
    var first = Long.MAX_VALUE;
    for (var i = 0; i < register.acknowledged.length; i++) {
      if (register.produces[i] != RegisterHistory.NONE) {
        first = Math.min(first, register.acknowledged[i].returnedAt());
      }
    }
    for (var i = 0;
        i < register.acknowledged.length && register.acknowledged[i].invokedAt() <= first;
        i++) {
      if (register.observes[i] != RegisterHistory.NONE) {
        states.add(register.observes[i]);
      }
    }
    // Add one unused state code, which stands for an initial value that no operation observed.
    states.add(register.states);
    return states;
  }

  private static Violation violation(String key, LinearizationSearch.DeadEnd deadEnd) {
    var operations = new ArrayList<Operation>();
    var after = deadEnd.after();
    if (after != null) {
      operations.add(after);
    }
    operations.add(deadEnd.blocked());
    return new Violation("not-linearizable", key, operations, explain(deadEnd));
  }

  private static String explain(LinearizationSearch.DeadEnd deadEnd) {
    var after = deadEnd.after();
    if (deadEnd.overwritten() && after != null) {
      return String.format(
          Locale.ROOT,
          "no linearization exists: %s observes a value that %s had already overwritten",
          deadEnd.blocked().describe(),
          after.describe());
    }
    return String.format(
        Locale.ROOT,
        "no linearization exists: after %,d operations %s, and %s, which must come next, is"
            + " inconsistent with that state",
        deadEnd.linearized(),
        after == null
            ? "the key is still in its initial state"
            : "the last change is " + after.describe(),
        deadEnd.blocked().describe());
  }
}
