package io.quorate.embedded;

import io.quorate.client.ClusterStatus;
import io.quorate.client.LeaderChange;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationLag;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.internal.AdminResults;
import io.quorate.client.internal.StatusDecoder;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.ServerNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs a Quorate node in this JVM, together with a client of its cluster. Start a node with {@link
 * Quorate#embedded}. Thread-safe. Methods that contact the cluster throw {@link
 * io.quorate.client.QuorateException} if they fail or time out.
 *
 * <p>A JVM can run several independent nodes, of the same cluster or of different clusters.
 */
public final class EmbeddedNode implements AutoCloseable {
  private final NodeConfig config;
  private final ServerNode node;
  private final QuorateClient client;
  private final CloseableStack resources;

  /** Wraps a running node. Closing it releases {@code resources}, which include the node. */
  EmbeddedNode(NodeConfig config, ServerNode node, QuorateClient client, CloseableStack resources) {
    this.config = config;
    this.node = node;
    this.client = client;
    this.resources = resources;
  }

  /** {@return the name of this node in its cluster} */
  public String name() {
    return config.nodeName();
  }

  /** {@return the {@code host:port} to which clients and joining nodes connect} */
  public String address() {
    return config.grpcAddress();
  }

  /**
   * {@return a client of this node's cluster} The client also discovers and uses the other members,
   * and is closed with this node. With TLS, it presents this node's certificate, so it is an
   * administrator.
   */
  public QuorateClient client() {
    return client;
  }

  /** {@return whether this node is the leader and is ready to accept writes} */
  public boolean isLeader() {
    return node.status().getLeaderReady();
  }

  /**
   * {@return the name of the leader as known to this node, or an empty optional if there is none}
   */
  public Optional<String> currentLeader() {
    return Optional.of(node.status().getLeader()).filter(leader -> !leader.isEmpty());
  }

  /**
   * Makes the cluster's leader, which need not be this node, transfer leadership to another voter.
   *
   * @return the previous and the new leader
   */
  public LeaderChange stepDown() {
    return client.admin().stepDown();
  }

  /**
   * Promotes this replica to primary without losing acknowledged writes. To accept a loss, use
   * {@link io.quorate.client.Replication#promote}.
   *
   * @return the new epoch and its primary
   * @throws UnsafeOperationException if acknowledged writes could be lost; nothing has changed
   */
  public PromotionResult promoteToPrimary() {
    return client.replication().promote(name());
  }

  /**
   * Demotes this primary to a replica by promoting another node. Does nothing if that node has
   * already replaced this one, for example through {@link #promoteToPrimary()}.
   *
   * @param successor the name or address of the replica that becomes the primary
   * @return the new epoch and its primary
   * @throws UnsafeOperationException if acknowledged writes could be lost; nothing has changed
   */
  public PromotionResult demoteToReplica(String successor) {
    try {
      return client.replication().promote(successor);
    } catch (UnsafeOperationException refusal) {
      ClusterStatus status = clusterStatus();
      String primary =
          status
              .replication()
              .primary()
              .filter(it -> it.reachable() && !isLeader() && !it.name().equals(name()))
              .filter(it -> List.of(it.name(), it.id(), it.address()).contains(successor))
              .orElseThrow(() -> refusal)
              .name();
      String message = primary + " is already the primary";
      return new AdminResults.PromotionResult(
          primary,
          primary,
          true,
          status.epoch(),
          Duration.ZERO,
          false,
          0,
          message,
          Optional.empty());
    }
  }

  /**
   * {@return how far this node is behind the leader} If this node has lost contact with the leader,
   * the result is a local estimate.
   */
  public ReplicationLag replicationLag() {
    NodeStatus status = node.status();
    return status.getLeaderReady() ? ReplicationLag.ZERO : StatusDecoder.lag(status.toByteArray());
  }

  /** Returns the cluster's status, as reported by any reachable node. */
  public ClusterStatus clusterStatus() {
    return client.admin().status();
  }

  /**
   * Stops the node and its threads, and releases its ports. If this node is the leader, it first
   * transfers leadership to another eligible node, if there is one. If the data directory is
   * temporary, it is deleted. Calling this method again has no effect. An interrupt does not cancel
   * the shutdown, and the interrupt status stays set.
   */
  @Override
  public void close() {
    closeUninterruptibly(resources);
  }

  /** Uses a new thread, because an interrupt would close files and skip the waits for threads. */
  static void closeUninterruptibly(CloseableStack resources) {
    CompletableFuture.runAsync(resources::close, Thread.ofPlatform().name("quorate-close")::start)
        .join();
  }
}
