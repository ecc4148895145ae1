package io.quorate.server.cluster.status;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;

/**
 * Classifies the members that could replace the leader. As in PostgreSQL, a hot standby serves
 * reads and a warm standby does not. A dedicated standby is a warm standby that elections prefer.
 */
final class StandbyClassifier {
  private StandbyClassifier() {}

  /**
   * Returns {@code hot}, {@code warm} or {@code dedicated}, or an empty string if the member is the
   * leader or cannot replace it now.
   *
   * @param reported the member's own status
   * @param appointedPrimary whether an operator chooses the primary, in which case learners can be
   *     promoted and priorities have no effect
   */
  static String classify(NodeStatus reported, boolean appointedPrimary) {
    NodeRole role = NodeRole.of(reported);
    boolean promotable =
        appointedPrimary
            ? role == NodeRole.LEARNER
            : role == NodeRole.FOLLOWER || role == NodeRole.CANDIDATE;
    if (!promotable || NodeState.of(reported) != NodeState.RUNNING) {
      return "";
    }
    if (!reported.hasReadWeight() || reported.getReadWeight() > 0) {
      return "hot";
    }
    boolean isPreferred = ElectionPriority.of(reported.getPriority()) < ElectionPriority.DEFAULT;
    return isPreferred && !appointedPrimary ? "dedicated" : "warm";
  }
}
