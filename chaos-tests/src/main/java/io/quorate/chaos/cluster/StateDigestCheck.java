package io.quorate.chaos.cluster;

import io.quorate.client.NodeStatus;
import java.util.List;
import java.util.Map;

/**
 * Checks that nodes have identical data by comparing the digests (hashes of the state machine's
 * data) that they report.
 *
 * @param <N> the type that identifies a node
 */
record StateDigestCheck<N>(Map<N, NodeStatus> status, List<N> expected) {

  /**
   * Returns whether all expected nodes responded, have applied the same log entries, and report the
   * same digest of their data.
   *
   * @throws AssertionError if two nodes report different digests at the same log index, which means
   *     that their data has diverged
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
