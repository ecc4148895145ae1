package io.quorate.checker;

import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A list-append transaction, parsed into its appends and reads. */
final class AppendTransaction {
  /** A read of one list. {@code elements} excludes the transaction's own appends. */
  record Read(String key, List<?> elements) {}

  /** An element of a key's list. Each element is appended only once in a history. */
  record Element(String key, Object value) {}

  final Operation operation;

  /** The values appended to each key, in order. */
  final Map<String, List<Object>> appends = new LinkedHashMap<>();

  final List<Read> reads = new ArrayList<>();

  /** A description of the transaction's internal inconsistency, or null if there is none. */
  @Nullable String internalAnomaly;

  AppendTransaction(Operation operation) {
    this.operation = operation;
    var microOperations = operation.ok() ? operation.result() : operation.argument();
    for (var element : microOperations instanceof List<?> list ? list : List.of()) {
      if (element instanceof List<?> micro) {
        add(String.valueOf(micro.get(0)), String.valueOf(micro.get(1)), micro.get(2));
      }
    }
  }

  private void add(String function, String key, @Nullable Object value) {
    if (function.equals("append") && value != null) {
      appends.computeIfAbsent(key, absent -> new ArrayList<>()).add(value);
    } else if (operation.ok()) {
      read(key, value instanceof List<?> list ? list : List.of());
    }
  }

  /**
   * Records a read and checks internal consistency: the list must end with the transaction's own
   * appends, and the preceding elements must be the same in every read.
   */
  private void read(String key, List<?> list) {
    var own = appends.getOrDefault(key, List.of());
    var others = list.size() - own.size();
    if (others < 0 || !list.subList(others, list.size()).equals(own)) {
      internalAnomaly = "its read of " + key + " does not end with its own appends";
      return;
    }
    var before = List.copyOf(list.subList(0, others));
    for (var read : reads) {
      if (read.key().equals(key) && !read.elements().equals(before)) {
        internalAnomaly = "two reads of " + key + " return different lists";
        return;
      }
    }
    reads.add(new Read(key, before));
  }

  boolean failed() {
    return operation.outcome() == Outcome.FAIL;
  }

  String describe() {
    return operation.describe();
  }
}
