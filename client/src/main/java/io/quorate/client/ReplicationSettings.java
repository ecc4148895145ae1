package io.quorate.client;

import io.quorate.client.internal.DurationText;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import java.time.Duration;

/**
 * Specifies a node's replication settings for {@link Replication#configure}. A setting that is
 * omitted, empty or zero keeps the value from the node's configuration. Immutable.
 */
public final class ReplicationSettings extends WrappedValue {

  private ReplicationSettings(io.quorate.proto.v1.ReplicationSettings.Builder message) {
    super(message.build());
  }

  private io.quorate.proto.v1.ReplicationSettings message() {
    return (io.quorate.proto.v1.ReplicationSettings) content;
  }

  /** {@return settings that make a node the primary} */
  public static ReplicationSettings primary() {
    return new ReplicationSettings(
        io.quorate.proto.v1.ReplicationSettings.newBuilder().setRole("primary"));
  }

  /**
   * Returns settings that make a node a replica.
   *
   * @param primaryAddress the {@code host:port} of the primary
   */
  public static ReplicationSettings replicaOf(String primaryAddress) {
    return new ReplicationSettings(
        io.quorate.proto.v1.ReplicationSettings.newBuilder()
            .setRole("replica")
            .setPrimaryAddress(primaryAddress));
  }

  /**
   * Returns a copy with the given listen address.
   *
   * @param address the {@code host:port} for clients and other nodes; Raft and HTTP use the next
   *     two ports
   */
  public ReplicationSettings withBindAddress(String address) {
    return new ReplicationSettings(message().toBuilder().setBindAddress(address));
  }

  /**
   * Returns a copy with the given interval between a replica's heartbeats.
   *
   * @param interval a multiple of one second, at most one hour
   */
  public ReplicationSettings withHeartbeatInterval(Duration interval) {
    return new ReplicationSettings(message().toBuilder().setHeartbeatIntervalS(seconds(interval)));
  }

  /**
   * Returns a copy with the given log retention.
   *
   * @param logSize the number of operations to retain for disconnected or lagging replicas, 1,000
   *     to 1,000,000,000
   */
  public ReplicationSettings withLogSize(long logSize) {
    var checked = logSize == 0 ? 0 : Ranges.between("logSize", logSize, 1_000, 1_000_000_000);
    return new ReplicationSettings(message().toBuilder().setLogSize(checked));
  }

  /**
   * Returns a copy with the given delay between attempts to reach a node.
   *
   * @param interval a multiple of one second, at most one hour
   */
  public ReplicationSettings withReconnectInterval(Duration interval) {
    return new ReplicationSettings(message().toBuilder().setReconnectIntervalS(seconds(interval)));
  }

  private static int seconds(Duration interval) {
    if (Ranges.between("interval", interval, Duration.ZERO, Duration.ofHours(1)).toNanosPart()
        != 0) {
      throw new IllegalArgumentException(
          "interval must be from 0s to 1h, in whole seconds; found "
              + DurationText.format(interval));
    }
    return (int) interval.toSeconds();
  }
}
