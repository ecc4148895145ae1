package io.quorate.server.api;

/**
 * The verified identity of a caller, which the authorizer attaches to a request that it allows.
 *
 * @param user the user's name; empty for a node or a caller without credentials
 * @param tokenId the ID of the token that the user presented, or an empty string
 * @param node the node's name if the caller presented a node certificate, or an empty string
 * @param restricted whether the caller may use only its own sessions and leases
 */
public record Principal(String user, String tokenId, String node, boolean restricted) {
  /** A caller that has not been identified, and that no access control restricts. */
  public static final Principal NONE = new Principal("", "", "", false);

  /** Returns the user's name, {@code node:NAME} for a node, or an empty string. */
  public String name() {
    return node.isEmpty() ? user : "node:" + node;
  }

  /** Returns how the caller authenticated: certificate, token, node or none. */
  public String method() {
    if (!node.isEmpty()) {
      return "node";
    }
    if (user.isEmpty()) {
      return "none";
    }
    return tokenId.isEmpty() ? "certificate" : "token";
  }
}
