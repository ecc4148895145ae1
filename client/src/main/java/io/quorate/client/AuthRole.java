package io.quorate.client;

import java.util.List;

/** Describes a role, which is a named set of grants. Immutable. */
public record AuthRole(String name, List<Grant> grants) {
  /** Creates the record, copying the lists. */
  public AuthRole {
    grants = List.copyOf(grants);
  }
}
