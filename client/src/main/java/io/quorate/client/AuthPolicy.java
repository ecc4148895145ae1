package io.quorate.client;

import java.util.List;

/**
 * Holds a cluster's users, roles and tokens at one point in time. Immutable.
 *
 * @param enabled whether access control has been enabled; a node with {@code auth.required}
 *     enforces it regardless
 * @param users the users, ordered by name
 * @param roles the roles, ordered by name
 * @param tokens the tokens that have not been revoked, ordered by ID
 */
public record AuthPolicy(
    boolean enabled, List<AuthUser> users, List<AuthRole> roles, List<TokenInfo> tokens) {
  /** Creates the record, copying the lists. */
  public AuthPolicy {
    users = List.copyOf(users);
    roles = List.copyOf(roles);
    tokens = List.copyOf(tokens);
  }
}
