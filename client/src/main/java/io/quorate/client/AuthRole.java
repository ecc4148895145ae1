package io.quorate.client;

import java.util.List;

/** Describes a role, which is a named set of grants. Immutable. */
public interface AuthRole {
  /** Returns the name of the role. */
  String name();

  /** Returns the grants. */
  List<Grant> grants();
}
