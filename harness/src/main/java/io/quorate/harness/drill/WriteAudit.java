package io.quorate.harness.drill;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Counts acknowledged writes that were lost, and writes that were applied more than once. The audit
 * relies on a key's version being equal to the number of writes applied to the key. Each key must
 * therefore be absent initially, never be deleted, and be read after its last write.
 *
 * @param lost the number of acknowledged writes that were lost; a write is lost if the final read
 *     finds no key, an older version, or a different value at the write's version
 * @param duplicated the number of version increments beyond those that acknowledged writes and
 *     writes with an unknown outcome can account for
 */
record WriteAudit(long lost, long duplicated) {

  static WriteAudit of(History history) {
    var lost = 0L;
    var duplicated = 0L;
    for (var operations : history.byKey().values()) {
      var audit = of(operations);
      lost += audit.lost();
      duplicated += audit.duplicated();
    }
    return new WriteAudit(lost, duplicated);
  }

  /** The key and value of a write. */
  record Put(@Nullable Object key, @Nullable Object value) {}

  /**
   * Returns the number of acknowledged writes that were lost, not counting the writes in {@code
   * excluded}. Writes are identified by key and value, so every written value must be unique.
   */
  static long lostExcluding(Set<Put> excluded, History history) {
    var rest =
        history.operations().stream()
            .filter(operation ->
                !operation.mutates()
                    || !excluded.contains(new Put(operation.key(), operation.written())))
            .toList();
    return of(History.of(rest)).lost();
  }

  private static WriteAudit of(List<Operation> operations) {
    var acknowledged =
        operations.stream()
            .filter(
                operation -> operation.ok() && operation.mutates() && operation.version() != null)
            .toList();
    var last =
        operations.stream()
            .filter(operation -> operation.ok() && operation.f().equals(OperationKind.READ))
            .max(Comparator.comparingLong(Operation::invokedAt));
    if (last.isEmpty()) return new WriteAudit(0, 0);
    var end = last.get();
    var version = end.version();
    if (version == null) return new WriteAudit(acknowledged.size(), 0);
    var kept = new HashSet<Version>();
    for (var write : acknowledged) {
      if (survives(write, version, end)) kept.add(write.version());
    }
    var unknown =
        operations.stream()
            .filter(operation -> operation.outcome() == Outcome.INFO && operation.mutates())
            .count();
    var unexplained = version.number() - kept.size() - unknown;
    return new WriteAudit(acknowledged.size() - kept.size(), Math.max(0, unexplained));
  }

  private static boolean survives(Operation write, Version end, Operation read) {
    var version = Objects.requireNonNull(write.version());
    if (version.generation() != end.generation()) return false;
    return version.number() < end.number()
        || (version.equals(end) && Objects.equals(write.written(), read.result()));
  }
}
