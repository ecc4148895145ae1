package io.quorate.checker.history;

import io.quorate.history.BytesEncoder;
import io.quorate.history.OperationKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operations from one or more history files that share a clock, prepared for the checkers.
 * Operations are grouped by key, and each range delete is expanded into a delete of every key in
 * its range. Keys with dropped operations are excluded from the grouping.
 */
public final class History {
  private final List<Operation> operations;
  private final Map<String, List<Operation>> byKey;
  private final Set<String> droppedKeys = new HashSet<>();
  private boolean allDropped;

  private History(List<Operation> operations) {
    this.operations = Collections.unmodifiableList(operations);
    this.byKey = group();
  }

  public static History of(List<Operation> operations) {
    return new History(new ArrayList<>(operations));
  }

  public static History read(Path... files) throws IOException {
    var operations = new ArrayList<Operation>();
    for (var file : files) {
      HistoryReader.read(file, operations::add);
    }
    return new History(operations);
  }

  /** Returns all operations, in no particular order. */
  public List<Operation> operations() {
    return operations;
  }

  public List<Operation> operations(String f) {
    return operations.stream().filter(operation -> operation.f().equals(f)).toList();
  }

  /**
   * Returns the operations grouped by key. Includes only keys whose operations were all recorded.
   */
  public Map<String, List<Operation>> byKey() {
    return byKey;
  }

  /** Returns the keys for which the recorder dropped operations. These keys cannot be checked. */
  public Set<String> droppedKeys() {
    return Collections.unmodifiableSet(droppedKeys);
  }

  /**
   * Returns whether the recorder dropped operations on too many keys to list them, in which case no
   * key can be checked.
   */
  public boolean allDropped() {
    return allDropped;
  }

  private Map<String, List<Operation>> group() {
    var groups = new LinkedHashMap<String, List<Operation>>();
    var ranges = new ArrayList<Operation>();
    for (var operation : operations) {
      var key = operation.key();
      if (operation.f().equals(OperationKind.DROPPED)) {
        if (key == null) {
          allDropped = true;
        } else {
          droppedKeys.add(key);
        }
      } else if (operation.f().equals(OperationKind.DELETE_RANGE)) {
        ranges.add(operation);
      } else if (key != null) {
        groups.computeIfAbsent(key, absent -> new ArrayList<>()).add(operation);
      }
    }
    if (allDropped) {
      groups.clear();
    }
    groups.keySet().removeAll(droppedKeys);
    ranges.forEach(range -> expandRangeDelete(range, groups));
    return Collections.unmodifiableMap(groups);
  }

  private static void expandRangeDelete(Operation range, Map<String, List<Operation>> groups) {
    if (!(range.argument() instanceof List<?> bounds)
        || !(bounds.get(0) instanceof String start)
        || !(bounds.get(1) instanceof String end)) {
      return;
    }
    for (var group : groups.entrySet()) {
      var key = group.getKey();
      if (BytesEncoder.compare(start, key) <= 0
          && (end.isEmpty() || BytesEncoder.compare(key, end) < 0)) {
        group.getValue().add(of(range, key));
      }
    }
  }

  private static Operation of(Operation range, @Nullable String key) {
    return new Operation(
        range.source(),
        range.process(),
        OperationKind.DELETE,
        key,
        null,
        null,
        range.outcome(),
        range.invokedAt(),
        range.returnedAt(),
        range.invokeLine(),
        range.returnLine(),
        range.details());
  }
}
