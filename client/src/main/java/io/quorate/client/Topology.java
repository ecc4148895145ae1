package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Describes the cluster's members, leader and mirrors, as last reported to this client. Immutable.
 *
 * @param term the latest known Raft term
 * @param leader the leader's gRPC address; empty if none is known
 * @param nodes the members of the cluster
 * @param mirrors the known mirrors, which serve reads but are not members
 */
public record Topology(long term, Optional<String> leader, List<Node> nodes, List<Node> mirrors) {
  /** Creates a topology, copying the lists. */
  public Topology {
    nodes = List.copyOf(nodes);
    mirrors = List.copyOf(mirrors);
  }

  /**
   * Describes one member of the cluster, or a mirror. Immutable.
   *
   * @param address the gRPC address, {@code host:port}
   * @param voter whether the node votes in elections
   * @param serving whether clients should read from the node; false if it lags too far behind or is
   *     a standby (its read weight is 0)
   * @param id the UUID of the node's data directory
   * @param region the node's region; empty if the node has not reported one
   * @param readWeight the node's share of reads, relative to the other nodes
   */
  public record Node(
      String name,
      String address,
      boolean voter,
      boolean serving,
      String id,
      Optional<String> region,
      int readWeight) {}
}
