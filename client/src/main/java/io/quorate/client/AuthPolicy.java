package io.quorate.client;

import java.util.List;

/** Holds a cluster's users, roles and tokens at one point in time. Immutable. */
public interface AuthPolicy {
  /**
   * Returns whether access control has been enabled; a node with {@code auth.required} enforces it
   * regardless.
   */
  boolean enabled();

  /** Returns the users, ordered by name. */
  List<AuthUser> users();

  /** Returns the roles, ordered by name. */
  List<AuthRole> roles();

  /** Returns the tokens that have not been revoked, ordered by ID. */
  List<TokenInfo> tokens();
}
