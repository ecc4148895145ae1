package io.quorate.server.raft;

/** The complete interface to a Raft group, for components that monitor or change its membership. */
public interface Replicator extends Consensus, ReplicationProgress, Reconfigurable {}
