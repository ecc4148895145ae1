package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.OperationDetails;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the linearizability checker on small random executions. The checker must accept every
 * correct execution and must agree with {@link BruteForce}. One difference is allowed: the checker
 * ignores the preconditions of writes whose outcome is unknown.
 */
class RegisterPropertyTest {
  private static final int ROUNDS = 20_000;
  private static final LinearizabilityChecker CHECKER =
      new LinearizabilityChecker(InitialState.ABSENT, 1_000_000);

  /** Selects the operation types to generate and whether responses carry versions. */
  enum Workload {
    READS_AND_WRITES(false, false, false, false),
    WITH_CAS_AND_DELETES(true, true, false, false),
    VERSIONS(false, false, true, false),
    VERSIONS_WITH_DELETES(false, true, true, false),
    EXPECTED_VERSIONS(false, true, true, true);

    final boolean cas;
    final boolean deletes;
    final boolean versions;
    final boolean expectations;

    Workload(boolean cas, boolean deletes, boolean versions, boolean expectations) {
      this.cas = cas;
      this.deletes = deletes;
      this.versions = versions;
      this.expectations = expectations;
    }
  }

  /** Simulates a register that executes operations sequentially and loses some responses. */
  private static final class Execution {
    private final Random random;
    private final Workload workload;
    private final List<Operation> operations = new ArrayList<>();
    private final int values;
    private @Nullable Object value;
    private long version;

    Execution(Random random, Workload workload) {
      this.random = random;
      this.workload = workload;
      values = 1 + random.nextInt(4);
      var count = 2 + random.nextInt(6);
      var spread = 1 + random.nextInt(40);
      for (var i = 0; i < count; i++) {
        execute(10L * i + 1000, spread, i);
      }
    }

    private Object anyValue() {
      return "v" + random.nextInt(values);
    }

    private void execute(long at, int spread, int number) {
      var from = at - random.nextInt(spread);
      var to = at + random.nextInt(spread);
      switch (random.nextInt(5)) {
        case 0, 1 -> add(number, OperationKind.READ, null, value, Outcome.OK, from, to, true, 0);
        case 2 -> {
          if (workload.deletes) {
            mutate(number, OperationKind.DELETE, null, null, from, to, true, 0);
          } else {
            write(number, from, to);
          }
        }
        case 3 -> {
          if (workload.cas) {
            var expected = random.nextBoolean() ? value : anyValue();
            var newValue = anyValue();
            var fits = Objects.equals(expected, value);
            var pair = Arrays.asList(expected, newValue);
            mutate(number, OperationKind.CAS, pair, newValue, from, to, fits, 0);
          } else if (workload.expectations) {
            var expected = random.nextBoolean() ? Math.max(1, version) : 1 + random.nextInt(4);
            var newValue = anyValue();
            var fits = value != null && expected == version;
            mutate(number, OperationKind.WRITE, newValue, newValue, from, to, fits, expected);
          } else {
            write(number, from, to);
          }
        }
        default -> write(number, from, to);
      }
    }

    private void write(int number, long from, long to) {
      var newValue = anyValue();
      mutate(number, OperationKind.WRITE, newValue, newValue, from, to, true, 0);
    }

    private void mutate(
        int number,
        String f,
        @Nullable Object argument,
        @Nullable Object newValue,
        long from,
        long to,
        boolean fits,
        long expected) {
      var scenario = random.nextInt(10);
      var applied = fits && scenario != 0 && scenario != 1;
      if (applied) {
        value = newValue;
        version += newValue == null ? 0 : 1;
      }
      // In scenario 0 the request is lost, in 1 it is rejected, and in 2 and 3 the response is
      // lost.
      var outcome =
          scenario == 0 || scenario == 2 || scenario == 3
              ? Outcome.INFO
              : applied ? Outcome.OK : Outcome.FAIL;
      add(number, f, argument, argument, outcome, from, to, newValue != null, expected);
    }

    private void add(
        int number,
        String f,
        @Nullable Object argument,
        @Nullable Object result,
        Outcome outcome,
        long from,
        long to,
        boolean versioned,
        long expected) {
      var hasVersion = workload.versions && versioned && outcome == Outcome.OK && value != null;
      var details = details(hasVersion ? version : 0, expected);
      var until = outcome == Outcome.INFO ? Long.MAX_VALUE : to;
      operations.add(operation(number, f, argument, result, outcome, from, until, details));
    }
  }

  /**
   * Creates an operation's optional fields from its returned and expected versions, where 0 means
   * no version.
   */
  private static OperationDetails details(long version, long expected) {
    return new OperationDetails(
        version(version), version(expected), null, null, null, null, null, null, null, null, null);
  }

  private static @Nullable Version version(long number) {
    return number == 0 ? null : new Version(0, number);
  }

  private static Operation operation(
      int number,
      String f,
      @Nullable Object argument,
      @Nullable Object result,
      Outcome outcome,
      long from,
      long to,
      OperationDetails details) {
    return new Operation(
        "test", number, f, "k", argument, result, outcome, from, to, number, number, details);
  }

  private static CheckResult check(List<Operation> operations) {
    return CHECKER.check(History.of(operations));
  }

  @ParameterizedTest
  @EnumSource
  void acceptsRealExecutions(Workload workload) {
    long seed = TestSeed.value();
    var random = new Random(seed);
    for (var round = 0; round < ROUNDS; round++) {
      var operations = new Execution(random, workload).operations;
      var report = check(operations);
      assertTrue(report.isValid(), () -> "seed " + seed + ": " + report + "\n" + lines(operations));
    }
  }

  @ParameterizedTest
  @EnumSource
  void agreesWithBruteForceOnMutatedHistories(Workload workload) {
    long seed = TestSeed.value();
    var random = new Random(seed);
    var violated = 0;
    var linearizable = 0;
    for (var round = 0; round < ROUNDS; round++) {
      var operations = new Execution(random, workload).operations;
      mutate(operations, random, workload);
      var expected = BruteForce.isLinearizable(operations);
      var report = check(operations);
      var lenient =
          workload.expectations
              && operations.stream().anyMatch(each -> each.outcome() == Outcome.INFO);
      var number = round;
      assertEquals(
          expected || (lenient && report.isValid()),
          report.isValid(),
          () -> "seed " + seed + ", round " + number + ": " + report + "\n" + lines(operations));
      violated += expected ? 0 : 1;
      linearizable += expected ? 1 : 0;
    }
    assertTrue(violated > ROUNDS / 20, violated + " violated");
    assertTrue(linearizable > ROUNDS / 20, linearizable + " linearizable");
  }

  /** Changes the result of one read, or the expected version of one successful write. */
  private static void mutate(List<Operation> operations, Random random, Workload workload) {
    var start = random.nextInt(operations.size());
    for (var i = 0; i < operations.size(); i++) {
      var at = (start + i) % operations.size();
      var operation = operations.get(at);
      var version = 1 + random.nextInt(operations.size());
      if (operation.f().equals(OperationKind.READ)) {
        var other = random.nextInt(5) == 0 ? null : "v" + random.nextInt(4);
        var reportedVersion = workload.versions && other != null;
        operations.set(at, changed(operation, other, details(reportedVersion ? version : 0, 0)));
        return;
      }
      if (operation.ok() && operation.details().expected() != null) {
        var reportedVersion = Objects.requireNonNull(operation.version()).number();
        operations.set(
            at, changed(operation, operation.result(), details(reportedVersion, version)));
        return;
      }
    }
  }

  private static Operation changed(
      Operation operation, @Nullable Object result, OperationDetails details) {
    return operation(
        (int) operation.process(),
        operation.f(),
        operation.argument(),
        result,
        Outcome.OK,
        operation.invokedAt(),
        operation.returnedAt(),
        details);
  }

  private static String lines(List<Operation> operations) {
    var text = new StringBuilder();
    operations.forEach(each -> text.append(each).append('\n'));
    return text.toString();
  }
}
