package io.quorate.server.raft;

/** The current Raft role of a node in its group. Ratis calls a learner a listener. */
public enum Role {
  LEADER,
  FOLLOWER,
  CANDIDATE,
  LEARNER,
  /**
   * The node is not an active member: it is starting or joining, or its local Raft member is
   * stopped.
   */
  NONE;

  /** Returns the lowercase name of the role, as used in JSON, response headers and metrics. */
  public String label() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
