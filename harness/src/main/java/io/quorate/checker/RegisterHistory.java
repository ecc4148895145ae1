package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import io.quorate.history.Version;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The operations on one key, preprocessed for {@link LinearizationSearch}. States are encoded as
 * small integers, and acknowledged operations are separated from indeterminate ones, whose outcome
 * is unknown.
 *
 * <p>A state is normally a value. If every acknowledged write and every read of a value carries a
 * version, a state is a version instead. Versions distinguish writes of the same value, so the
 * search does not have to guess. In that case an indeterminate write either accounts for a version
 * that was read but never acknowledged, or was never observed and can be ignored.
 *
 * <p>Like a compare-and-set, a write with an expected version observes the state that it replaced,
 * if that state is known. An indeterminate write is treated as unconditional. This only makes the
 * check more lenient, and the state that such a write would observe is often unknown as well.
 */
final class RegisterHistory {
  /** The integer code of the register state in which the key does not exist. */
  static final int ABSENT = 0;

  /**
   * A sentinel that means "not applicable": the operation reads no value, writes no value, or has
   * no known position in the version order.
   */
  static final int NONE = -1;

  final String key;

  /** The acknowledged operations, sorted by invocation time. */
  final Operation[] acknowledged;

  final int[] observes;
  final int[] produces;

  /**
   * For each operation, its zero-based position when the acknowledged writes are sorted by version.
   * The position is {@code NONE} if versions do not constrain the operation's order.
   */
  final int[] rank;

  /** The mutations whose outcome is unknown, sorted by invocation time. */
  final Operation[] indeterminate;

  final int[] indeterminateObserves;
  final int[] indeterminateProduces;
  final int[] indeterminateRank;
  final int states;

  private RegisterHistory(
      String key,
      Transitions acknowledged,
      Transitions indeterminate,
      Map<Operation, Integer> ranks,
      int states) {
    this.key = key;
    this.acknowledged = acknowledged.operations;
    this.observes = acknowledged.observes;
    this.produces = acknowledged.produces;
    this.indeterminate = indeterminate.operations;
    this.indeterminateObserves = indeterminate.observes;
    this.indeterminateProduces = indeterminate.produces;
    this.rank = ranks(this.acknowledged, ranks);
    this.indeterminateRank = ranks(this.indeterminate, ranks);
    this.states = states;
  }

  /** Parallel arrays of operations and the states that they observe and produce. */
  private static final class Transitions {
    final Operation[] operations;
    final int[] observes;
    final int[] produces;

    Transitions(List<Operation> operations) {
      this.operations = operations.toArray(new Operation[0]);
      observes = new int[operations.size()];
      produces = new int[operations.size()];
    }
  }

  private static int[] ranks(Operation[] operations, Map<Operation, Integer> ranks) {
    return Arrays.stream(operations).mapToInt(each -> ranks.getOrDefault(each, NONE)).toArray();
  }

  /**
   * Builds a register from the reads, writes, compare-and-sets and deletes of one key. Failed
   * operations are ignored.
   */
  static RegisterHistory of(String key, List<Operation> operations, InitialState initial) {
    var acknowledged = new ArrayList<Operation>();
    var indeterminate = new ArrayList<Operation>();
    for (var operation : operations) {
      if (operation.ok()) {
        acknowledged.add(operation);
      } else if (operation.mutates()) {
        indeterminate.add(operation);
      }
    }
    var byTime = Comparator.comparingLong(Operation::invokedAt);
    acknowledged.sort(byTime);
    indeterminate.sort(byTime);
    var resolved = isVersioned(acknowledged) ? resolve(acknowledged, indeterminate, initial) : null;
    return resolved == null
        ? byValue(key, acknowledged, indeterminate)
        : byVersion(key, acknowledged, resolved);
  }

  private static boolean isVersioned(List<Operation> acknowledged) {
    return acknowledged.stream()
        .allMatch(each ->
            each.f().equals(OperationKind.DELETE)
                || (each.f().equals(OperationKind.READ) && each.result() == null)
                || (each.version() != null && !observesValue(each)));
  }

  /**
   * Returns whether the operation is a compare-and-set that expects a particular value. Such a
   * condition cannot be checked by comparing versions.
   */
  private static boolean observesValue(Operation operation) {
    return operation.f().equals(OperationKind.CAS) && from(operation) != null;
  }

  private static @Nullable Object from(Operation cas) {
    return cas.argument() instanceof List<?> pair ? pair.get(0) : null;
  }

  /**
   * Returns the version that an acknowledged conditional mutation replaced, or null if it is
   * unknown.
   */
  private static @Nullable Version replaced(Operation mutation) {
    var expected = mutation.details().expected();
    if (expected == null || !mutation.ok()) {
      return null;
    }
    var version = mutation.version();
    if (version != null && !mutation.f().equals(OperationKind.DELETE)) {
      return version.previous();
    }
    return expected.generation() == 0 || expected.number() == 0 ? null : expected;
  }

  /**
   * Maps each version of a key to the operation that wrote it.
   *
   * @param orphans the versions that a read returned but that no acknowledged write created
   * @param complete whether every write with an unknown outcome has been matched to one of those
   *     versions
   */
  private record VersionWriters(
      TreeMap<Version, Operation> byVersion,
      Set<Version> orphans,
      boolean complete,
      List<Operation> indeterminateDeletes) {}

  /** Determines the writer of each version. Returns null if the writers are ambiguous. */
  private static @Nullable VersionWriters resolve(
      List<Operation> acknowledged, List<Operation> indeterminate, InitialState initial) {
    var writers = new TreeMap<Version, Operation>();
    for (var operation : acknowledged) {
      var version = operation.version();
      if (operation.mutates() && version != null && !operation.f().equals(OperationKind.DELETE)) {
        writers.put(version, operation);
      }
    }
    var orphans = new TreeMap<Version, Object>();
    for (var operation : acknowledged) {
      var version = operation.version();
      var value = operation.result();
      if (!operation.mutates()
          && version != null
          && value != null
          && !writers.containsKey(version)) {
        orphans.put(version, value);
      }
    }
    var candidates = new HashMap<Object, ArrayDeque<Operation>>();
    var deletes = new ArrayList<Operation>();
    for (var operation : indeterminate) {
      var value = operation.written();
      if (observesValue(operation)) {
        return null;
      }
      if (value != null) {
        candidates.computeIfAbsent(value, absent -> new ArrayDeque<>()).add(operation);
      } else {
        deletes.add(operation);
      }
    }
    // Attribute the lowest version without a known writer to the earliest write with an unknown
    // outcome. Any other valid assignment can be reordered into this one.
    for (var orphan : orphans.entrySet()) {
      var possible = candidates.getOrDefault(orphan.getValue(), new ArrayDeque<>());
      var conditional = possible.stream().anyMatch(each -> each.f().equals(OperationKind.CAS));
      var mayPredateHistory = initial == InitialState.UNKNOWN && !possible.isEmpty();
      if (mayPredateHistory || (conditional && possible.size() > 1)) {
        return null;
      }
      if (!possible.isEmpty()) {
        writers.put(orphan.getKey(), possible.remove());
      }
    }
    var complete = candidates.values().stream().allMatch(ArrayDeque::isEmpty);
    return new VersionWriters(writers, orphans.keySet(), complete, deletes);
  }

  private static RegisterHistory byVersion(
      String key, List<Operation> acknowledged, VersionWriters writers) {
    var ids = new HashMap<Version, Integer>();
    var ranks = new IdentityHashMap<Operation, Integer>();
    var versionOf = new IdentityHashMap<Operation, Version>();
    var indeterminate = new ArrayList<>(writers.indeterminateDeletes());
    writers
        .byVersion()
        .forEach((version, writer) -> {
          ids.put(version, ids.size() + 1);
          ranks.put(writer, ranks.size());
          versionOf.put(writer, version);
          if (!writer.ok()) {
            indeterminate.add(writer);
          }
        });
    indeterminate.sort(Comparator.comparingLong(Operation::invokedAt));
    var encoder =
        new StateEncoder(ids.size() + 1) {
          @Override
          int observed(Operation operation) {
            var version = operation.version();
            return operation.result() == null || version == null
                ? ABSENT
                : ids.computeIfAbsent(version, absent -> next());
          }

          @Override
          int expected(Operation cas) {
            return ABSENT;
          }

          // If a version has no known writer, a write with an unknown outcome may have created it.
          @Override
          int replaced(Version version) {
            var known =
                writers.complete()
                    || writers.byVersion().containsKey(version)
                    || writers.orphans().contains(version);
            return known ? ids.computeIfAbsent(version, absent -> next()) : NONE;
          }

          @Override
          int produced(Operation mutation) {
            var version = versionOf.get(mutation);
            return version == null ? ABSENT : Objects.requireNonNull(ids.get(version));
          }
        };
    return new RegisterHistory(
        key,
        transitions(acknowledged, encoder),
        transitions(indeterminate, encoder),
        ranks,
        encoder.count);
  }

  private static RegisterHistory byValue(
      String key, List<Operation> acknowledged, List<Operation> indeterminate) {
    var ids = new HashMap<Object, Integer>();
    var values = replacedValues(acknowledged);
    var encoder =
        new StateEncoder(1) {
          private int id(@Nullable Object value) {
            return value == null ? ABSENT : ids.computeIfAbsent(value, absent -> next());
          }

          @Override
          int observed(Operation operation) {
            return id(operation.result());
          }

          @Override
          int expected(Operation cas) {
            return id(from(cas));
          }

          @Override
          int replaced(Version version) {
            var value = values.get(version);
            return value == null ? NONE : id(value);
          }

          @Override
          int produced(Operation mutation) {
            return id(mutation.written());
          }
        };
    var ranks = new IdentityHashMap<Operation, Integer>();
    acknowledged.stream()
        .filter(each ->
            each.mutates() && each.version() != null && !each.f().equals(OperationKind.DELETE))
        .sorted(Comparator.comparing(each -> Objects.requireNonNull(each.version())))
        .forEach(each -> ranks.put(each, ranks.size()));
    return new RegisterHistory(
        key,
        transitions(acknowledged, encoder),
        transitions(indeterminate, encoder),
        ranks,
        encoder.count);
  }

  /**
   * Returns, for each version that a conditional write overwrote, the value that the key had at
   * that version.
   */
  private static Map<Version, Object> replacedValues(List<Operation> acknowledged) {
    var versions = new HashSet<Version>();
    for (var operation : acknowledged) {
      var version = replaced(operation);
      if (version != null) {
        versions.add(version);
      }
    }
    var values = new HashMap<Version, Object>();
    for (var operation : acknowledged) {
      var version = operation.version();
      var value = operation.mutates() ? operation.written() : operation.result();
      if (version != null && value != null && versions.contains(version)) {
        values.put(version, value);
      }
    }
    return values;
  }

  /** Assigns consecutive integers to register states in the order in which they are encountered. */
  private abstract static class StateEncoder {
    int count;

    StateEncoder(int count) {
      this.count = count;
    }

    int next() {
      return count++;
    }

    abstract int observed(Operation read);

    abstract int expected(Operation cas);

    /**
     * Returns the integer code of the register state that a conditional write overwrote, given the
     * version that the write expected. Returns {@code NONE} if that state is unknown.
     */
    abstract int replaced(Version version);

    abstract int produced(Operation mutation);
  }

  private static Transitions transitions(List<Operation> operations, StateEncoder states) {
    var transitions = new Transitions(operations);
    for (var i = 0; i < transitions.operations.length; i++) {
      var operation = transitions.operations[i];
      transitions.observes[i] = observes(operation, states);
      transitions.produces[i] = operation.mutates() ? states.produced(operation) : NONE;
    }
    return transitions;
  }

  private static int observes(Operation operation, StateEncoder states) {
    if (operation.f().equals(OperationKind.READ)) {
      return states.observed(operation);
    }
    if (operation.f().equals(OperationKind.CAS)) {
      return states.expected(operation);
    }
    var replaced = replaced(operation);
    return replaced == null ? NONE : states.replaced(replaced);
  }
}
