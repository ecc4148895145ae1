package io.quorate.embedded;

import io.quorate.client.ClusterStatus;
import io.quorate.client.LeaderChange;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationLag;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import java.util.Optional;

/**
 * A node that runs in this JVM, with a client of its cluster. Any thread.
 *
 * <p>Several of them, of one cluster or of many, do not disturb each other.
 */
public final class EmbeddedNode implements AutoCloseable {
  private final NodeConfig config;
  private final Node node;
  private final QuorateClient client;
  private final Resources opened;

  /**
   * @param node has started
   * @param opened all that ends with the node, which is among it
   */
  EmbeddedNode(NodeConfig config, Node node, QuorateClient client, Resources opened) {
    this.config = config;
    this.node = node;
    this.client = client;
    this.opened = opened;
  }

  /** In its cluster. */
  public String name() {
    return config.node().name();
  }

  /** {@code host:port} for clients, and for nodes that join. */
  public String address() {
    return config.grpcAddress();
  }

  /** Closed with the node. It knows the other nodes of the cluster, too, and uses them. */
  public QuorateClient client() {
    return client;
  }

  /** Whether this node leads its cluster and takes writes. */
  public boolean isLeader() {
    return node.status().getLeaderReady();
  }

  /** Name of the node that this one takes for the leader; empty while there is none. */
  public Optional<String> currentLeader() {
    return Optional.of(node.status().getLeader()).filter(leader -> !leader.isEmpty());
  }

  /** Has the cluster's leader, this node or another, hand over to another voter. */
  public LeaderChange stepDown() {
    return client.admin().stepDown();
  }

  /**
   * Makes this replica the primary of its cluster; {@link io.quorate.client.Replication#promote}
   * can accept losses, too.
   */
  public PromotionResult promoteToPrimary() {
    return client.replication().promote(name(), false);
  }

  /**
   * Makes this primary a replica of another node.
   *
   * @param successor name or address of a replica, which becomes the primary
   */
  public PromotionResult demoteToReplica(String successor) {
    return client.replication().promote(successor, false);
  }

  /** How far this node is behind the leader; by its own reckoning when it has lost touch. */
  public ReplicationLag replicationLag() {
    NodeStatus status = node.status();
    return status.getLeaderReady()
        ? ReplicationLag.of(0, 0, 0)
        : ReplicationLag.of(
            status.hasLagOperations() ? status.getLagOperations() : -1,
            status.hasLagBytes() ? status.getLagBytes() : -1,
            status.hasLagMs() ? status.getLagMs() : -1);
  }

  /** As the cluster sees itself. */
  public ClusterStatus clusterStatus() {
    return client.admin().status();
  }

  /**
   * Hands leadership over where others can take it, and ends the node with its threads and ports;
   * its data goes when the folder was a temporary one. Idempotent.
   */
  @Override
  public void close() {
    opened.close();
  }
}
