package io.quorate.server.config;

/**
 * The role that a node takes when it starts with an empty data directory. After that, the stored
 * data determines the role, so a restart never creates a second primary.
 */
public enum ReplicationRole {
  /** No role is set; {@code members} and {@code node.role} determine the node's role. */
  NONE,
  /** The node bootstraps a single-node cluster, which replicas then join. */
  PRIMARY,
  /** The node joins the cluster at {@code replication.primary_address} as a replica. */
  REPLICA,
  /**
   * The node joins like a replica, but as an {@link IntendedRole#WITNESS}, which votes and stores
   * no user data.
   */
  WITNESS
}
