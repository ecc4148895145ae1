package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the versions that the store returned for one key are consistent, without searching
 * for a linearization. Each version must be written only once and must always have the same value.
 * A conditional write must create the version that follows the expected one.
 */
record VersionConsistencyCheck(String key, List<Operation> operations) {

  Optional<Violation> violation() {
    var writers = new HashMap<Version, Operation>();
    for (var write : operations) {
      var version = write.version();
      if (!write.ok() || !write.mutates() || version == null || isDelete(write)) {
        continue;
      }
      var other = writers.putIfAbsent(version, write);
      if (other != null) {
        return violation(other, write, "%s and %s were both acknowledged with version " + version);
      }
    }
    var values = new HashMap<Version, Operation>();
    for (var read : operations) {
      var version = read.version();
      if (!read.ok() || read.mutates() || version == null || read.result() == null) {
        continue;
      }
      var writer = writers.get(version);
      if (writer != null && !Objects.equals(writer.written(), read.result())) {
        return violation(
            writer, read, "%s wrote version " + version + ", for which %s returned another value");
      }
      var other = values.putIfAbsent(version, read);
      if (other != null && !Objects.equals(other.result(), read.result())) {
        return violation(other, read, "%s and %s returned different values of version " + version);
      }
    }
    return brokenPrecondition(writers);
  }

  /**
   * Finds a conditional write that succeeded on a version other than the expected one, or was
   * rejected although the version matched.
   */
  private Optional<Violation> brokenPrecondition(Map<Version, Operation> writers) {
    for (var write : operations) {
      var expected = write.details().expected();
      var version = write.version();
      if (expected == null || version == null || !revealsPreviousVersion(write)) {
        continue;
      }
      var actual = write.ok() ? version.previous() : version;
      if (actual.satisfies(expected) == write.ok()) {
        continue;
      }
      var replaced = write.ok() ? writers.get(actual) : null;
      var explanation =
          write.ok()
              ? "%s was acknowledged with version %s, so it replaced %s"
                  .formatted(write.describe(), version, describe(actual, replaced))
              : "%s was rejected, although it found version %s".formatted(write.describe(), actual);
      return Optional.of(
          new Violation(
              "broken-precondition",
              key,
              replaced == null ? List.of(write) : List.of(replaced, write),
              explanation));
    }
    return Optional.empty();
  }

  /**
   * Returns whether the version in a write's response shows which version the key had before the
   * write. The response to a successful delete does not.
   */
  private static boolean revealsPreviousVersion(Operation write) {
    return write.ok() ? write.mutates() && !isDelete(write) : write.outcome() == Outcome.FAIL;
  }

  private static String describe(Version version, @Nullable Operation writer) {
    if (writer != null) {
      return writer.describe();
    }
    return version.number() == 0 ? "nothing" : "version " + version;
  }

  private static boolean isDelete(Operation operation) {
    return operation.f().equals(OperationKind.DELETE);
  }

  private Optional<Violation> violation(Operation one, Operation other, String explanation) {
    return Optional.of(
        new Violation(
            "version-conflict",
            key,
            List.of(one, other),
            explanation.formatted(one.describe(), other.describe())));
  }
}
