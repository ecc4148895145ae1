package io.quorate.status;

import io.quorate.proto.v1.NodeStatusOrBuilder;
import java.util.Locale;

/**
 * The state that a node reports in its status. The client's {@code NodeStatus.State} describes each
 * value.
 */
public enum NodeState {
  STARTING,
  JOINING,
  REPLAYING,
  RECOVERING,
  UNCONFIRMED,
  RUNNING,
  ISOLATED,
  DEGRADED,
  STALLED,
  SYNCING,
  LAGGING,
  DRAINING,
  DISK_FULL,
  DISK_STALLED,
  HALTED,
  STOPPED,
  REMOVED,
  UNREACHABLE,
  /** The node reported no state, or a state that only a newer release knows. */
  UNKNOWN;

  private final String label = name().toLowerCase(Locale.ROOT);

  /** Parses the {@code state} field of a node's status message. */
  public static NodeState of(NodeStatusOrBuilder status) {
    for (NodeState value : values()) {
      if (value.label.equals(status.getState())) {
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
