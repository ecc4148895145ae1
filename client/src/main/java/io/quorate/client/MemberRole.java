package io.quorate.client;

/** Specifies the role in which {@link Admin#addNode} adds a node. */
public enum MemberRole {
  /** The node joins as a learner, and becomes a voter once it has caught up. */
  VOTER,
  /** The node receives the log and serves reads, but does not vote. */
  LEARNER
}
