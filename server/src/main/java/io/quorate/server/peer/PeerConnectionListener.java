package io.quorate.server.peer;

/**
 * Receives notifications when peer connections are established or lost. The methods are called on
 * the connections' threads and must not block.
 */
public interface PeerConnectionListener {
  /**
   * Called when the handshake with a peer has completed.
   *
   * @param restarted whether the peer's process has restarted since the previous handshake
   */
  void onPeerUp(String peer, boolean restarted);

  /**
   * Called when the connection to a peer is lost, and again after every failed attempt to connect.
   */
  void onPeerDown(String peer);
}
