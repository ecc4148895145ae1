package io.quorate.server.config;

/**
 * What a node is when it starts with an empty data folder. Later that folder decides: a restart
 * never makes a second primary.
 */
public enum ReplicationRole {
  /** No role: {@code members} and {@code node.intended} say what the node becomes. */
  NONE,
  /** It founds a cluster of itself, which replicas join. */
  PRIMARY,
  /** It joins the cluster that {@code replication.primary_address} leads to. */
  REPLICA,
  /** It joins in the same way, votes, and keeps no data: {@link IntendedRole#WITNESS}. */
  WITNESS
}
