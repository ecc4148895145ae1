package io.quorate.client;

/** Specifies the role in which {@link Admin#addNode} adds a node. */
public enum MemberRole {
  /** The node joins as a learner, and becomes a voter once it has caught up. */
  VOTER,
  /** The node receives the log and serves reads, but does not vote. */
  LEARNER,
  /**
   * The node can replace the leader: it is a voter if the cluster elects its leader, and a replica
   * otherwise. Its own {@code reads.weight} determines whether it also receives reads.
   */
  STANDBY,
  /** The node votes and stores the log, but no data. It must be configured as a witness. */
  WITNESS
}
