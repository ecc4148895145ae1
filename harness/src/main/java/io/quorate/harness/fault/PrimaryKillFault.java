package io.quorate.harness.fault;

import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.Replication;
import io.quorate.harness.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Kills the primary with SIGKILL and promotes a replica. Reverting the fault restarts the old
 * primary, which saves its unreplicated writes to a rollback file and rejoins as a replica.
 */
public final class PrimaryKillFault implements Fault {
  /**
   * The delay between promoting a replica and killing that new primary. The delay is short, so that
   * the second failure occurs just after the other replicas have started to follow the new primary.
   */
  private static final Duration KILL_INTERVAL = Duration.ofSeconds(3);

  private final String node;
  private final int times;
  private final Optional<String> unsupportedReason;
  private final LocalCluster cluster;
  private final Replication replication;
  private final List<Fault.Kill> killed = new ArrayList<>();
  private OptionalLong promotedNanos = OptionalLong.empty();

  /**
   * Creates a fault that kills one or more successive primaries.
   *
   * @param times the number of primaries to kill; 2 also kills the new primary three seconds after
   *     its promotion
   * @param unsupportedReason the reason why this fault cannot be injected, or empty if it can
   */
  public PrimaryKillFault(
      String node,
      int times,
      Optional<String> unsupportedReason,
      LocalCluster cluster,
      Replication replication) {
    this.node = node;
    this.times = times;
    this.unsupportedReason = unsupportedReason;
    this.cluster = cluster;
    this.replication = replication.withTimeout(START_TIMEOUT);
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public Optional<String> unsupportedReason() {
    return unsupportedReason;
  }

  /**
   * Returns false to skip the safety check that the cluster stays available without this node.
   * Killing the primary deliberately causes an outage, which lasts until a replica is promoted.
   */
  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void inject() throws IOException, InterruptedException {
    var primary = node;
    for (var time = 1; time <= times; time++) {
      if (time > 1) Thread.sleep(KILL_INTERVAL);
      var kill = new Fault.Kill(primary, cluster);
      killed.add(kill);
      kill.inject();
      if (time == 1) promotedNanos = OptionalLong.of(System.nanoTime());
      primary = promote();
    }
  }

  /** With TLS, a replica without a primary accepts a loss only with its own certificate. */
  private String promote() {
    if (cluster.file().adminTls().isEmpty()) return replication.promote(DataLoss.ACCEPT).to();
    var replica = cluster.node(replication.planPromotion("").to());
    var tls = cluster.file().certificates().clientOptions(replica.name());
    try (var client = QuorateClient.builder().endpoints(replica.grpc()).tls(tls).build()) {
      return client.replication().withTimeout(START_TIMEOUT).promote(DataLoss.ACCEPT).to();
    }
  }

  @Override
  public OptionalLong promotedNanos() {
    return promotedNanos;
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    for (var kill : killed) kill.undo();
  }
}
