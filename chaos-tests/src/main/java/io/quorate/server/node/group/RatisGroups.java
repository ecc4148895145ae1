package io.quorate.server.node.group;

import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.LocalState;

/**
 * Gives tests in other packages access to the Raft layer of a group, and to the parts next to it.
 */
public final class RatisGroups {
  private RatisGroups() {}

  public static RatisGroup of(Group group) {
    return group.core.replicator;
  }

  public static LocalState stateOf(Group group) {
    return group.core.state;
  }

  public static Proposer proposerOf(Group group) {
    return group.core.proposer;
  }
}
