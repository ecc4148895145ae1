package io.quorate.server.node;

import io.quorate.server.node.group.Group;
import java.util.Optional;

/** Gives tests in other packages access to the group of a node. */
public final class NodeGroups {
  private NodeGroups() {}

  public static Optional<Group> of(ServerNode member) {
    return ((Node) member).group();
  }
}
