package io.quorate.server.raft;

import io.quorate.proto.internal.v1.Identity;

/**
 * The identity and network addresses of a peer.
 *
 * @param id the Raft peer id, which is the UUID of the peer's data directory
 * @param name the configured node name, or the id while the name is unknown
 * @param grpc the {@code host:port} for gRPC calls from clients and other nodes
 * @param raft the {@code host:port} of the Ratis server
 * @param http the {@code host:port} of the HTTP server; may be empty
 */
public record PeerAddress(String id, String name, String grpc, String raft, String http) {
  /** Returns the addresses that a node reported for itself. */
  public static PeerAddress of(Identity node) {
    return new PeerAddress(
        node.getNodeId(), node.getName(), node.getGrpc(), node.getRaft(), node.getHttp());
  }

  /**
   * Returns whether the two peers have the same name or gRPC address, in which case only one of
   * them can be a member. Comparing names is not enough: a name is registered through a log entry,
   * which a primary cannot commit while it lacks replicas.
   */
  public boolean conflictsWith(PeerAddress other) {
    return name.equals(other.name) || grpc.equals(other.grpc);
  }
}
