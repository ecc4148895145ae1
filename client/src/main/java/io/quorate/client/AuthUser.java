package io.quorate.client;

import java.util.List;

/**
 * Describes a user. Immutable.
 *
 * @param name the user's name
 * @param roles the names of the user's roles
 * @param limits the user's limits
 */
public record AuthUser(String name, List<String> roles, UserLimits limits) {
  /**
   * Creates the record, copying the lists.
   *
   * @param name the user's name
   * @param roles the names of the user's roles
   * @param limits the user's limits
   */
  public AuthUser {
    roles = List.copyOf(roles);
  }
}
