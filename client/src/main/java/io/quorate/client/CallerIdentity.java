package io.quorate.client;

import java.util.List;

/** Describes the client as a node sees it. Immutable. */
public interface CallerIdentity {
  /** Returns the name of the user or node; empty if the client presented no credentials. */
  String name();

  /**
   * Returns how the client authenticated: {@code certificate}, {@code token}, {@code node} or
   * {@code none}.
   */
  String method();

  /** Returns the names of the user's roles. */
  List<String> roles();

  /** Returns the grants of all those roles. */
  List<Grant> grants();

  /** Returns whether the node enforces access control. */
  boolean enforced();
}
