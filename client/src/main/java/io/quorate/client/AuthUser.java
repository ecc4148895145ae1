package io.quorate.client;

import java.util.List;

/**
 * Describes a user. Immutable.
 *
 * @param roles the names of the user's roles
 */
public record AuthUser(String name, List<String> roles, UserLimits limits) {
  /** Creates the record, copying the lists. */
  public AuthUser {
    roles = List.copyOf(roles);
  }
}
