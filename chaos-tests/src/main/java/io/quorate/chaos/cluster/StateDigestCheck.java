package io.quorate.chaos.cluster;

import io.quorate.client.NodeStatus;
import java.util.List;
import java.util.Map;

/**
 * Compares the state digests that the nodes report.
 *
 * @param <N> the type that identifies a node
 */
record StateDigestCheck<N>(Map<N, NodeStatus> status, List<N> expected) {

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
    return status.values().stream().map(node -> node.raft().appliedIndex()).distinct().count() == 1
        && status.values().stream().map(node -> node.storage().digest()).distinct().count() == 1
        && first.get().storage().digest().isPresent();
  }

  private static void requireSame(Map.Entry<?, NodeStatus> one, Map.Entry<?, NodeStatus> other) {
    var digest = one.getValue().storage().digest().orElse(null);
    var otherDigest = other.getValue().storage().digest().orElse(null);
    if (digest != null
        && otherDigest != null
        && digest.index() == otherDigest.index()
        && !digest.equals(otherDigest)) {
      throw new AssertionError(
          "the states differ at index %d: %s has digest %s, %s has %s"
              .formatted(
                  digest.index(), one.getKey(), digest.root(), other.getKey(), otherDigest.root()));
    }
  }
}
