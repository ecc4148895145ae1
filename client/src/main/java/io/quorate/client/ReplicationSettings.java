package io.quorate.client;

import java.time.Duration;

/**
 * Specifies a node's replication settings for {@link Replication#configure}. An empty string or a
 * zero keeps the value from the node's configuration. Immutable.
 *
 * @param role {@code "primary"} or {@code "replica"}
 * @param bindAddress the {@code host:port} on which the node serves clients and other nodes; Raft
 *     and HTTP use the next two ports
 * @param primaryAddress the {@code host:port} of the primary, which a replica requires
 * @param heartbeatInterval the interval between a replica's heartbeats, a multiple of one second
 * @param logSize the number of operations to retain for disconnected or lagging replicas
 * @param reconnectInterval the delay between attempts to reach a node, a multiple of one second
 */
public record ReplicationSettings(
    String role,
    String bindAddress,
    String primaryAddress,
    Duration heartbeatInterval,
    long logSize,
    Duration reconnectInterval) {
  /** {@return settings that make a node the primary} */
  public static ReplicationSettings primary() {
    return new ReplicationSettings("primary", "", "", Duration.ZERO, 0, Duration.ZERO);
  }

  /**
   * Returns settings that make a node a replica.
   *
   * @param primaryAddress the {@code host:port} of the primary
   */
  public static ReplicationSettings replicaOf(String primaryAddress) {
    return new ReplicationSettings("replica", "", primaryAddress, Duration.ZERO, 0, Duration.ZERO);
  }

  /**
   * Returns a copy with the given listen address.
   *
   * @param address the {@code host:port} for clients and other nodes; Raft and HTTP use the next
   *     two ports
   */
  public ReplicationSettings withBindAddress(String address) {
    return new ReplicationSettings(
        role, address, primaryAddress, heartbeatInterval, logSize, reconnectInterval);
  }

  /**
   * Returns a copy with the given interval between a replica's heartbeats.
   *
   * @param interval a multiple of one second, at most one hour
   */
  public ReplicationSettings withHeartbeatInterval(Duration interval) {
    return new ReplicationSettings(
        role, bindAddress, primaryAddress, interval, logSize, reconnectInterval);
  }

  /**
   * Returns a copy with the given log retention.
   *
   * @param operations the number of operations to retain for disconnected or lagging replicas,
   *     1,000 to 1,000,000,000
   */
  public ReplicationSettings withLogSize(long operations) {
    return new ReplicationSettings(
        role, bindAddress, primaryAddress, heartbeatInterval, operations, reconnectInterval);
  }

  /**
   * Returns a copy with the given delay between attempts to reach a node.
   *
   * @param interval a multiple of one second, at most one hour
   */
  public ReplicationSettings withReconnectInterval(Duration interval) {
    return new ReplicationSettings(
        role, bindAddress, primaryAddress, heartbeatInterval, logSize, interval);
  }
}
