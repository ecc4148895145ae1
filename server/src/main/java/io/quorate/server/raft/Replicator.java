package io.quorate.server.raft;

/** All of a group's consensus, for what looks after its members. */
public interface Replicator extends Consensus, ReplicationProgress, Reconfigurable {}
