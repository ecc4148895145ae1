package io.quorate.server.node.group;

import io.quorate.server.ratis.RatisGroup;

/** Gives tests in other packages access to the Raft layer of a group. */
public final class RatisGroups {
  private RatisGroups() {}

  public static RatisGroup of(Group group) {
    return group.core.replicator;
  }
}
