package io.quorate.server.api;

/**
 * Identifies the sender of a request.
 *
 * @param name the name that the client gave, or else its address; for a forwarded request, the name
 *     of the original caller, or else the name of the forwarding node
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
