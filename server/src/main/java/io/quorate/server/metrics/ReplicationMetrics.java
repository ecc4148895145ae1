package io.quorate.server.metrics;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.proto.v1.MemberIssue;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.raft.Consensus;
import io.quorate.status.ReplicaState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Registers the meters for replication between the members of a cluster. */
public final class ReplicationMetrics {
  private final Meters meters;

  ReplicationMetrics(Meters meters) {
    this.meters = meters;
  }

  /**
   * Registers the gauge for the round-trip time to each other member.
   *
   * @param roundTrip returns the round-trip time for a peer ID, or empty if it is unknown
   */
  public void peerConnections(
      Consensus replicator, Function<String, Optional<Duration>> roundTrip) {
    MultiGauge seconds =
        meters.multiGauge(
            "quorate.peer.round.trip.seconds",
            "Minimum of the recent round-trip times to the peer");
    meters.beforeScrape(() ->
        seconds.register(
            replicator.otherMemberIds().stream()
                .filter(peer -> roundTrip.apply(peer).isPresent())
                .map(peer ->
                    MultiGauge.Row.of(
                        Tags.of("peer", replicator.membership().nameOf(peer)),
                        roundTrip.apply(peer).orElse(Duration.ZERO).toNanos() / 1e9))
                .toList(),
            true));
  }

  /**
   * Registers the meters for replica lag and replication traffic.
   *
   * @param replicas the status of every replica on the leader, or only the node's own status on a
   *     replica
   * @param operations the number of operations applied since the state was created; never decreases
   * @param bytesSent the number of log bytes sent to replicas since startup
   * @param bytesReceived the number of log bytes received from leaders since startup
   */
  public void replicas(
      Supplier<List<ReplicaStatus>> replicas,
      LongSupplier operations,
      LongSupplier bytesSent,
      LongSupplier bytesReceived) {
    MultiGauge seconds =
        lagGauge(
            "seconds",
            "Age of the oldest committed entry that the replica has not applied; on a replica that"
                + " is cut off, an upper bound");
    MultiGauge millis =
        lagGauge(
            "ms",
            "The same lag as `quorate_replication_lag_seconds`, in milliseconds; NaN if unknown");
    MultiGauge entries =
        lagGauge(
            "entries",
            "Log entries that the replica has not applied, based on a report up to 100 ms old");
    MultiGauge missing =
        lagGauge(
            "operations",
            "Operations that the replica has not applied; NaN if unknown, as on a replica that is"
                + " cut off");
    MultiGauge bytes = lagGauge("bytes", "Log bytes that the replica has not applied");
    MultiGauge catchUp =
        replicaGauge(
            "catch.up.seconds", "Estimated time until the replica catches up at its current rate");
    MultiGauge connected =
        replicaGauge("connected", "1 if the replica is connected, syncing or lagging");
    meters.beforeScrape(() -> {
      List<ReplicaStatus> now = replicas.get();
      fill(seconds, now, it -> it.getLagMs() >= 0, it -> it.getLagMs() / 1e3);
      fill(entries, now, ReplicaStatus::hasLagEntries, ReplicaStatus::getLagEntries);
      fill(bytes, now, ReplicaStatus::hasLagBytes, ReplicaStatus::getLagBytes);
      // Scripts for other stores expect to find these two series on every replica.
      fill(millis, now, _ -> true, it -> it.getLagMs() >= 0 ? (double) it.getLagMs() : Double.NaN);
      fill(
          missing,
          now,
          _ -> true,
          it -> it.hasLagOperations() ? (double) it.getLagOperations() : Double.NaN);
      fill(catchUp, now, it -> it.getCatchUpMs() >= 0, it -> it.getCatchUpMs() / 1e3);
      fill(
          connected,
          now,
          _ -> true,
          it -> ReplicaState.of(it.getReplicaState()).isConnected() ? 1 : 0);
    });
    meters.counter(
        "quorate.replication.sent.bytes",
        "Log bytes sent to replicas, after compression",
        bytesSent);
    meters.counter(
        "quorate.replication.received.bytes", "Log bytes received from the leader", bytesReceived);
    meters.counter(
        "quorate.replication.operations", "Operations applied to the state machine", operations);
  }

  /**
   * Registers the gauges for writes that this leader has acknowledged but not yet replicated. These
   * writes would be lost if this node's disk failed.
   *
   * @param writes supplies the unreplicated writes, or empty if there are none or this node is not
   *     the leader. An operation count of 0 means that no replica has reported to this leader yet
   */
  public void unreplicatedWrites(Supplier<Optional<UnreplicatedWrites>> writes) {
    meters.gauge(
        "quorate.unreplicated.operations",
        "Acknowledged writes that this leader has not replicated to any reachable member; NaN if"
            + " their number is unknown",
        () ->
            writes
                .get()
                .map(it -> it.getOperations() == 0 ? Double.NaN : (double) it.getOperations())
                .orElse(0.0));
    meters.gauge(
        "quorate.unreplicated.bytes",
        "Log bytes of the acknowledged writes that are not yet replicated",
        () -> writes.get().map(UnreplicatedWrites::getBytes).orElse(0L));
    meters.gauge(
        "quorate.unreplicated.seconds",
        "Age of the oldest acknowledged write that is not yet replicated; -1 if older than this"
            + " leader's records",
        () -> writes.get().map(it -> it.getAgeMs() < 0 ? -1 : it.getAgeMs() / 1e3).orElse(0.0));
  }

  public void divergence(BooleanSupplier divergent) {
    meters.flag(
        "quorate.data.divergent",
        "1 if this node's data is known to differ from that of other members",
        divergent);
  }

  /** Registers the gauge that marks each member whose Raft configuration differs. */
  public void configurationMismatches(
      Consensus replicator, Supplier<List<MemberIssue>> mismatches) {
    MultiGauge gauge =
        meters.multiGauge(
            "quorate.raft.configuration.mismatch",
            "On the leader, 1 if the peer has a different Raft configuration at the same log index;"
                + " 0 on other nodes");
    meters.beforeScrape(() -> {
      var membership = replicator.membership();
      List<String> differing =
          mismatches.get().stream().map(it -> membership.nameOf(it.getPeerId())).toList();
      gauge.register(
          replicator.otherMemberIds().stream()
              .map(membership::nameOf)
              .map(name ->
                  MultiGauge.Row.of(Tags.of("peer", name), differing.contains(name) ? 1 : 0))
              .toList(),
          true);
    });
  }

  public void heartbeats(LongSupplier sent) {
    meters.counter(
        "quorate.replication.heartbeats",
        "Progress reports sent to the leader while the applied index was unchanged",
        sent);
  }

  /**
   * Registers the counters for the state snapshots that this node has sent and received since the
   * process started.
   */
  public void snapshots(
      LongSupplier bytesSent, LongSupplier bytesReceived, LongSupplier completed) {
    meters.counter("quorate.snapshot.sent.bytes", "Snapshot bytes sent to other nodes", bytesSent);
    meters.counter("quorate.snapshot.received.bytes", "Snapshot bytes received", bytesReceived);
    meters.counter("quorate.snapshot.installed", "Snapshots received and installed", completed);
  }

  private MultiGauge lagGauge(String unit, String description) {
    return replicaGauge("lag." + unit, description);
  }

  private MultiGauge replicaGauge(String name, String description) {
    return meters.multiGauge("quorate.replication." + name, description);
  }

  /**
   * Updates a gauge so that it has one time series per replica. Replicas whose value is unknown are
   * omitted.
   */
  private static void fill(
      MultiGauge gauge,
      List<ReplicaStatus> replicas,
      Predicate<ReplicaStatus> isKnown,
      ToDoubleFunction<ReplicaStatus> value) {
    gauge.register(
        replicas.stream()
            .filter(isKnown)
            .map(it -> MultiGauge.Row.of(Tags.of("peer", it.getId()), value.applyAsDouble(it)))
            .toList(),
        true);
  }
}
