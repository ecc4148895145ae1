package io.quorate.status;

import io.quorate.proto.v1.NodeStatusOrBuilder;
import java.util.Locale;

/** The role that a node reports in its status: its Raft role, witness or mirror. */
public enum NodeRole {
  LEADER,
  FOLLOWER,
  CANDIDATE,
  LEARNER,
  WITNESS,
  MIRROR,
  NONE,
  /** The node reported no role, or a role that only a newer release knows. */
  UNKNOWN;

  private final String label = name().toLowerCase(Locale.ROOT);

  /** Parses the {@code role} field of a node's status message. */
  public static NodeRole of(NodeStatusOrBuilder status) {
    for (NodeRole value : values()) {
      if (value.label.equals(status.getRole())) {
        return value;
      }
    }
    return UNKNOWN;
  }

  /** Returns the text that represents this value in status messages. */
  public String label() {
    return label;
  }
}
