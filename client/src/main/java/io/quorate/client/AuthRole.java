package io.quorate.client;

import java.util.List;

/**
 * Describes a role, which is a named set of grants. Immutable.
 *
 * @param name the role's name
 * @param grants the role's grants
 */
public record AuthRole(String name, List<Grant> grants) {
  /**
   * Creates the record, copying the lists.
   *
   * @param name the role's name
   * @param grants the role's grants
   */
  public AuthRole {
    grants = List.copyOf(grants);
  }
}
