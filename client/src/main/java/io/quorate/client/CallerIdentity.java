package io.quorate.client;

import java.util.List;

/**
 * Describes the client as a node sees it. Immutable.
 *
 * @param name the name of the user or node; empty if the client presented no credentials
 * @param method how the client authenticated: {@code certificate}, {@code token}, {@code node} or
 *     {@code none}
 * @param roles the names of the user's roles
 * @param grants the grants of all those roles
 * @param enforced whether the node enforces access control
 */
public record CallerIdentity(
    String name, String method, List<String> roles, List<Grant> grants, boolean enforced) {
  /** Creates the record, copying the lists. */
  public CallerIdentity {
    roles = List.copyOf(roles);
    grants = List.copyOf(grants);
  }
}
