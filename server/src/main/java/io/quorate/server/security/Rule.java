package io.quorate.server.security;

/** What a gRPC method or an HTTP route requires of its caller while access control is enforced. */
public enum Rule {
  /** Requires nothing. Only health probes have this rule. */
  PUBLIC,

  /**
   * Requires an existing user. Operations on keys and documents are then checked one by one by
   * {@link AuthorizedKv}.
   */
  AUTHENTICATED,

  /** Requires the read permission on the cluster. */
  CLUSTER_READ,

  /** Requires the admin permission on the cluster. Such calls are written to the audit log. */
  CLUSTER_ADMIN
}
