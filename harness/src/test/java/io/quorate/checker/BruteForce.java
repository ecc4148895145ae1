package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A reference linearizability checker that applies the definition directly by trying every order.
 */
final class BruteForce {
  private static final long UNKNOWN_VERSION = -1;

  private final List<Operation> operations;
  private final boolean[] linearized;

  private BruteForce(List<Operation> operations) {
    this.operations = operations;
    linearized = new boolean[operations.size()];
  }

  static boolean isLinearizable(List<Operation> operations) {
    var counted = operations.stream().filter(each -> each.ok() || each.mutates()).toList();
    return new BruteForce(counted).canLinearize(null, 0, 0);
  }

  /**
   * Returns whether the remaining operations can be linearized, starting from a register that holds
   * {@code value} at {@code version}. If the version is unknown, it may be any version above {@code
   * floor}.
   */
  private boolean canLinearize(@Nullable Object value, long version, long floor) {
    var complete = true;
    for (var i = 0; i < linearized.length; i++) {
      complete &= linearized[i] || !operations.get(i).ok();
    }
    if (complete) {
      return true;
    }
    for (var i = 0; i < linearized.length; i++) {
      var operation = operations.get(i);
      if (!linearized[i] && mayBeNext(operation)) {
        linearized[i] = true;
        if (step(operation, value, version, floor)) {
          return true;
        }
        linearized[i] = false;
      }
    }
    return false;
  }

  private boolean mayBeNext(Operation operation) {
    for (var i = 0; i < linearized.length; i++) {
      if (!linearized[i] && operations.get(i).precedes(operation)) {
        return false;
      }
    }
    return true;
  }

  private boolean step(Operation operation, @Nullable Object value, long version, long floor) {
    var reportedVersion = operation.version();
    var expected = operation.details().expected();
    if (expected != null
        && (value == null
            || (version == UNKNOWN_VERSION
                ? expected.number() <= floor
                : expected.number() != version)
            || (reportedVersion != null && reportedVersion.number() != expected.number() + 1))) {
      return false;
    }
    if (operation.f().equals(OperationKind.READ)) {
      if (!Objects.equals(operation.result(), value)) {
        return false;
      }
      if (reportedVersion == null || value == null) {
        return canLinearize(value, version, floor);
      }
      var fits =
          version == UNKNOWN_VERSION
              ? reportedVersion.number() > floor
              : reportedVersion.number() == version;
      return fits && canLinearize(value, reportedVersion.number(), reportedVersion.number());
    }
    if (operation.f().equals(OperationKind.DELETE)) {
      return canLinearize(
          null,
          version == UNKNOWN_VERSION ? floor : version,
          version == UNKNOWN_VERSION ? floor : version);
    }
    if (operation.f().equals(OperationKind.CAS)
        && !(operation.argument() instanceof List<?> pair && Objects.equals(pair.get(0), value))) {
      return false;
    }
    if (reportedVersion == null && expected != null) {
      return canLinearize(operation.written(), expected.number() + 1, expected.number() + 1);
    }
    if (reportedVersion == null) {
      return canLinearize(operation.written(), UNKNOWN_VERSION, floor);
    }
    return reportedVersion.number() > floor
        && canLinearize(operation.written(), reportedVersion.number(), reportedVersion.number());
  }
}
