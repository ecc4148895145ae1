package io.quorate.client;

import java.util.List;

/** Describes a user. Immutable. */
public interface AuthUser {
  /** Returns the name of the user. */
  String name();

  /** Returns the names of the user's roles. */
  List<String> roles();

  /** Returns the limits that each node applies to the user. */
  UserLimits limits();
}
