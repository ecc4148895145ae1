package io.quorate.server.transport.peer;

/** Hears of the links to other nodes, on their threads; must not block. */
public interface PeerConnectionListener {
  /**
   * The peer answers.
   *
   * @param renewed another process than the one that answered before
   */
  void up(String peer, boolean renewed);

  /** The link broke, or could not be opened; said again and again until it can. */
  void down(String peer);
}
