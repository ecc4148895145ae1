package io.quorate.server.security;

/** What a gRPC method or an HTTP route requires of its caller while access control is enforced. */
public enum Rule {
  /** Requires nothing. Only health probes and the calls that precede a login have this rule. */
  PUBLIC,

  /**
   * Requires an existing user. Operations on keys and documents are then checked one by one by
   * {@link AuthorizedKv}.
   */
  AUTHENTICATED,

  /** Requires the read permission on the cluster. */
  CLUSTER_READ,

  /**
   * Requires the admin permission on the cluster, under a policy that the node has confirmed to be
   * current; see {@link Authorizer#confirm}. New administrative calls should have this rule.
   */
  CLUSTER_ADMIN,

  /**
   * Requires the admin permission on the cluster, under a policy that may be outdated. This suits
   * calls that are forwarded or have harmless forms, such as a dry run. Their handler must call
   * {@link Authorizer#confirm} before it changes anything or discloses data on its own.
   */
  UNCONFIRMED_ADMIN;

  /** Returns whether calls with this rule are administrative actions, which are audited. */
  public boolean isAdmin() {
    return this == CLUSTER_ADMIN || this == UNCONFIRMED_ADMIN;
  }
}
