package org.apache.ratis.server.impl;

import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;

/**
 * Reads the time since a follower's last contact with the leader. This class is in Ratis' package
 * because Ratis 3.3.1 exposes the value only inside a protobuf message, which is more expensive to
 * build than everything else that is polled on the same timer.
 */
public final class LastLeaderContact {
  private LastLeaderContact() {}

  /**
   * Returns the time since this follower or learner last received a request from a leader, or empty
   * in any other role.
   */
  public static Optional<Duration> since(RaftServer.Division division) {
    return switch (division.getInfo().getCurrentRole()) {
      case FOLLOWER, LISTENER ->
          Optional.of(
              ((RaftServerImpl) division)
                  .getRole()
                  .getFollowerState()
                  .map(state -> Duration.ofMillis(state.getLastRpcTime().elapsedTimeMs()))
                  // Report zero if there is no follower state, which happens while the local Raft
                  // member is changing its role.
                  .orElse(Duration.ZERO));
      default -> Optional.empty();
    };
  }
}
