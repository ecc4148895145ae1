package io.quorate.chaos.cluster;

import io.quorate.client.NodeStatus;
import java.util.List;
import java.util.Map;

/**
 * Compares the state digests that the nodes report.
 *
 * @param <N> the type that identifies a node
 */
record Digests<N>(Map<N, NodeStatus> status, List<N> expected) {

  /**
   * Returns whether all expected nodes responded, have applied the same entries, and report the
   * same digest.
   *
   * @throws AssertionError if two digests at the same index differ, which waiting cannot resolve
   */
  boolean areEqual() {
    var first = status.values().stream().findFirst();
    if (first.isEmpty() || !status.keySet().containsAll(expected)) {
      return false;
    }
    for (var one : status.entrySet()) {
      for (var other : status.entrySet()) {
        requireSame(one, other);
      }
    }
    return status.values().stream().map(NodeStatus::appliedIndex).distinct().count() == 1
        && status.values().stream().map(NodeStatus::digestIndex).distinct().count() == 1
        && !first.get().digest().isEmpty();
  }

  private static void requireSame(Map.Entry<?, NodeStatus> one, Map.Entry<?, NodeStatus> other) {
    if (one.getValue().digestIndex() == other.getValue().digestIndex()
        && !one.getValue().digest().equals(other.getValue().digest())) {
      throw new AssertionError(
          "the states differ at index %d: %s has digest %s, %s has %s"
              .formatted(
                  one.getValue().digestIndex(),
                  one.getKey(),
                  one.getValue().digest(),
                  other.getKey(),
                  other.getValue().digest()));
    }
  }
}
