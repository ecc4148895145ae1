package io.quorate.server.api;

/**
 * Identifies the sender of a request.
 *
 * @param name the name that the client supplied, or its address if it supplied none. A forwarded
 *     request keeps the original client's name if that is known, and otherwise has the name of the
 *     forwarding node
 */
public record Caller(Origin origin, String name) {
  /** The source of a request: a client, another node that forwards it, or this node itself. */
  public enum Origin {
    CLIENT,
    NODE,
    SELF
  }

  public static final Caller SELF = new Caller(Origin.SELF, "this node");

  /**
   * Returns whether another node forwarded the request. Such a request is never forwarded again,
   * which prevents loops.
   */
  public boolean isNode() {
    return origin == Origin.NODE;
  }
}
