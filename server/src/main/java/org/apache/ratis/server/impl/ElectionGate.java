package org.apache.ratis.server.impl;

import io.quorate.server.ratis.workaround.PrivateField;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.RaftServer;

/**
 * Decides before each election whether a Raft member may campaign. A member that may not becomes a
 * candidate that does nothing, until {@link VoteFile#repair} or a leader makes it a follower again.
 * This class is in Ratis' package because Ratis has no callback before an election.
 */
public final class ElectionGate extends RoleInfo {
  private final BooleanSupplier mayCampaign;

  private ElectionGate(RaftServer.Division division, BooleanSupplier mayCampaign) {
    super(division.getId());
    this.mayCampaign = mayCampaign;
  }

  /**
   * Installs the gate in a member that has no role yet.
   *
   * @param mayCampaign the condition, which is evaluated under the member's lock
   */
  public static void install(RaftServer.Division division, BooleanSupplier mayCampaign) {
    PrivateField.ROLE.set(division, new ElectionGate(division, mayCampaign));
  }

  @Override
  void startLeaderElection(RaftServerImpl server, boolean force) {
    // The election timer has just interrupted its own thread, which would fail a read of the log.
    boolean interrupted = Thread.interrupted();
    try {
      if (mayCampaign.getAsBoolean()) {
        super.startLeaderElection(server, force);
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
