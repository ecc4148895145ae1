package io.quorate.server.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.WriteApi;
import io.quorate.server.raft.Consensus;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.status.MirrorReports;
import io.quorate.status.ReplicaState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Holds all meters of a node in one registry. Register each component once, then call {@link
 * #scrape} to read them. Thread-safe.
 */
public final class Metrics implements AutoCloseable {
  /**
   * The tag on meters that come from Ratis. Its value is the Ratis member name, {@code
   * peerId@group}.
   */
  public static final String RATIS_MEMBER = "ratis_member";

  /**
   * The meter registries of the nodes in this process, by Raft peer ID. Apache Ratis instantiates
   * our metrics adapter through {@code ServiceLoader}, so the adapter needs this static map to find
   * its node's registry. Micrometer's global registry is not used, because it belongs to the
   * application that embeds Quorate.
   */
  private static final Map<String, MeterRegistry> NODES = new ConcurrentHashMap<>();

  private final String node;
  private final String peerId;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final ProcessMetrics process;
  private final DistributionSummary entryOperations;
  private final DistributionSummary entryBytes;
  private volatile Runnable refresh = () -> {};
  private volatile Runnable refreshRoundTrips = () -> {};
  private volatile Runnable refreshMirrors = () -> {};

  /**
   * Strong references to the objects that the meters read. Micrometer holds only weak references to
   * them.
   */
  private final Collection<Object> sources = new ConcurrentLinkedQueue<>();

  /**
   * Creates a node's meter registry with the process and JVM meters. The Raft library, Apache
   * Ratis, publishes its metrics for this node in the same registry.
   *
   * @param peerId this node's Raft peer ID
   */
  public Metrics(String cluster, String node, String peerId) {
    this.node = node;
    this.peerId = peerId;
    registry.config().commonTags("cluster", cluster, "node", node);
    process = new ProcessMetrics(registry);
    RequestCounters.register(registry);
    entryOperations =
        DistributionSummary.builder("quorate.proposal.entry.operations")
            .description("Number of writes batched into one log entry")
            .serviceLevelObjectives(1, 4, 16, 64, 256, 1024)
            .register(registry);
    entryBytes =
        DistributionSummary.builder("quorate.proposal.entry.size")
            .baseUnit("bytes")
            .description("Size of a log entry")
            .serviceLevelObjectives(1 << 10, 1 << 14, 1 << 17, 1 << 20, 1 << 22)
            .register(registry);
    NODES.put(peerId, registry);
  }

  /**
   * Returns the registry in which Apache Ratis should publish the metrics of a Raft member.
   *
   * @param member the name that Ratis gives the member, in the form {@code peerId@group}
   * @return the registry, or empty if the member does not belong to a node, such as a temporary
   *     member that exists only to warm up the JVM's failover code
   */
  public static Optional<MeterRegistry> ofMember(String member) {
    return Optional.ofNullable(NODES.get(member.replaceFirst("@.*", "")));
  }

  /**
   * Registers the gauge that shows whether this node is a witness, which votes but stores no data.
   */
  public void witness(boolean witness) {
    gauge(
        "quorate.witness",
        "1 if this node is a witness, which stores no data",
        () -> witness ? 1 : 0);
  }

  /** Registers the gauges for the Raft term, role, voters and indexes. */
  public void raft(Consensus replicator, StateAccess state) {
    gauge("quorate.raft.term", "Current Raft term", replicator, it -> it.leadership().term());
    Gauge.builder(
            "quorate.raft.leader", retain(replicator), it -> it.leadership().isLeader() ? 1 : 0)
        .tag("node_id", node)
        .description("1 if this node is the leader; `node_id` repeats the node's name")
        .register(registry);
    gauge(
        "quorate.raft.leader.ready",
        "1 if this node is the leader and is ready to serve",
        replicator,
        it -> it.leadership().ready() ? 1 : 0);
    gauge(
        "quorate.raft.voters",
        "Number of voters in the current configuration",
        replicator,
        it -> it.membership().voters().size());
    gauge(
        "quorate.raft.commit.index",
        "Highest log index known to be committed",
        replicator,
        it -> (double) it.commitIndex());
    state(state);
  }

  /**
   * Registers the meters for the presence of a leader and for leader changes.
   *
   * @param hasLeader whether this node is a ready leader, or has recently heard from a leader
   */
  public void leadership(Consensus replicator, BooleanSupplier hasLeader) {
    gauge(
        "quorate.raft.has.leader",
        "1 if this node is a ready leader, or is in contact with a leader",
        () -> hasLeader.getAsBoolean() ? 1 : 0);
    var changes = new LeaderChangeCounter();
    replicator.onLeadershipChange(() -> changes.observe(replicator.leadership()));
    counter(
        "quorate.raft.leader.changes",
        "Elections and promotions that this node has seen since its first leader",
        changes);
  }

  /** Registers the gauge for the number of further failures that the cluster tolerates. */
  public void failureTolerance(IntSupplier tolerance) {
    gauge(
        "quorate.failure.tolerance",
        "On the leader, how many more voters can fail before writes stop; 0 on other nodes",
        tolerance::getAsInt);
  }

  /** Registers the gauge for the size of the Raft log. */
  public void logSize(LongSupplier bytes) {
    gauge(
        "quorate.raft.log.size.bytes",
        "Size of the Raft log on disk",
        () -> (double) bytes.getAsLong());
  }

  /** Registers the gauges for the contents of the database, which are NaN while it is closed. */
  public void contents(LocalState state) {
    engineGauge("quorate.keys", "Estimated number of keys", state, it -> it.stats().keys());
    engineGauge(
        "quorate.data.size.bytes",
        "Size of the database files, without the Raft log and the search indexes",
        state,
        it -> it.stats().diskBytes());
    engineGauge("quorate.sessions", "Client sessions in the cluster", state, Engine::countSessions);
    engineGauge(
        "quorate.leases",
        "Leases in the cluster, including those of locks",
        state,
        Engine::countLeases);
  }

  private void engineGauge(
      String name, String description, LocalState state, ToLongFunction<Engine> value) {
    gauge(
        name,
        description,
        () -> state.query(engine -> (double) value.applyAsLong(engine)).orElse(Double.NaN));
  }

  /** Registers the gauges for the applied and the flushed position of the state machine. */
  public void state(StateAccess state) {
    gauge(
        "quorate.applied.index",
        "Highest log index applied to the state machine",
        state,
        it -> it.applied().index());
    gauge(
        "quorate.durable.index",
        "Highest applied log index that the state machine has flushed to disk",
        state,
        it -> it.durable().index());
  }

  /**
   * Registers the gauge for the round-trip time to each other member.
   *
   * @param roundTrip returns the round-trip time for a peer ID, or empty if it is unknown
   */
  public void peerConnections(
      Consensus replicator, Function<String, Optional<Duration>> roundTrip) {
    MultiGauge seconds =
        MultiGauge.builder("quorate.peer.round.trip.seconds")
            .description("Minimum round-trip time to the peer during the last minute")
            .register(registry);
    refreshRoundTrips =
        () ->
            seconds.register(
                replicator.otherMemberIds().stream()
                    .filter(peer -> roundTrip.apply(peer).isPresent())
                    .map(
                        peer ->
                            MultiGauge.Row.of(
                                Tags.of("peer", replicator.membership().nameOf(peer)),
                                roundTrip.apply(peer).orElse(Duration.ZERO).toNanos() / 1e9))
                    .toList(),
                true);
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
  public void replication(
      Supplier<List<ReplicaStatus>> replicas,
      LongSupplier operations,
      LongSupplier bytesSent,
      LongSupplier bytesReceived) {
    MultiGauge seconds =
        lagGauge("seconds", "Age of the oldest committed entry that the replica has not applied");
    MultiGauge millis =
        lagGauge("ms", "The same lag as `quorate_replication_lag_seconds`, in milliseconds");
    MultiGauge entries =
        lagGauge(
            "entries",
            "Log entries that the replica has not applied, based on a report up to 100 ms old");
    MultiGauge missing = lagGauge("operations", "Operations that the replica has not applied");
    MultiGauge bytes = lagGauge("bytes", "Log bytes that the replica has not applied");
    MultiGauge catchUp =
        replicaGauge(
            "catch.up.seconds", "Estimated time until the replica catches up at its current rate");
    MultiGauge connected =
        replicaGauge("connected", "1 if the replica is connected, syncing or lagging");
    refresh =
        () -> {
          List<ReplicaStatus> now = replicas.get();
          fill(seconds, now, it -> it.getLagMs() >= 0, it -> it.getLagMs() / 1e3);
          fill(millis, now, it -> it.getLagMs() >= 0, ReplicaStatus::getLagMs);
          fill(entries, now, ReplicaStatus::hasLagEntries, ReplicaStatus::getLagEntries);
          fill(missing, now, ReplicaStatus::hasLagOperations, ReplicaStatus::getLagOperations);
          fill(bytes, now, ReplicaStatus::hasLagBytes, ReplicaStatus::getLagBytes);
          fill(catchUp, now, it -> it.getCatchUpMs() >= 0, it -> it.getCatchUpMs() / 1e3);
          fill(
              connected,
              now,
              _ -> true,
              it -> ReplicaState.of(it.getReplicaState()).isConnected() ? 1 : 0);
        };
    counter(
        "quorate.replication.sent.bytes",
        "Log bytes sent to replicas, after compression",
        bytesSent);
    counter(
        "quorate.replication.received.bytes", "Log bytes received from the leader", bytesReceived);
    counter(
        "quorate.replication.operations", "Operations applied to the state machine", operations);
  }

  /**
   * Registers the gauges for writes that this leader has acknowledged but not yet replicated. These
   * writes would be lost if this node's disk failed.
   *
   * @param writes supplies the unreplicated writes, or empty if there are none or this node is not
   *     the leader
   */
  public void unreplicatedWrites(Supplier<Optional<UnreplicatedWrites>> writes) {
    gauge(
        "quorate.unreplicated.operations",
        "Acknowledged writes that this leader has not replicated to any reachable member",
        () -> writes.get().map(UnreplicatedWrites::getOperations).orElse(0L));
    gauge(
        "quorate.unreplicated.bytes",
        "Log bytes of the acknowledged writes that are not yet replicated",
        () -> writes.get().map(UnreplicatedWrites::getBytes).orElse(0L));
    gauge(
        "quorate.unreplicated.seconds",
        "Age of the oldest acknowledged write that is not yet replicated; -1 if older than this"
            + " leader's records",
        () -> writes.get().map(it -> it.getAgeMs() < 0 ? -1 : it.getAgeMs() / 1e3).orElse(0.0));
  }

  /**
   * Registers the gauge that shows whether this node's data is known to differ from that of other
   * members.
   */
  public void divergence(BooleanSupplier divergent) {
    gauge(
        "quorate.data.divergent",
        "1 if this node's data is known to differ from that of other members",
        () -> divergent.getAsBoolean() ? 1 : 0);
  }

  /** Registers the counter of heartbeats that this node has sent to the leader. */
  public void heartbeats(LongSupplier sent) {
    counter(
        "quorate.replication.heartbeats",
        "Progress reports sent to the leader while the applied index was unchanged",
        sent);
  }

  /**
   * Registers the gauges for write availability and the length of the proposal queue.
   *
   * @param writable whether this node is the leader and accepts all kinds of writes
   */
  public void proposals(IntSupplier queued, BooleanSupplier writable) {
    gauge(
        "quorate.writable", "1 if this node accepts writes", () -> writable.getAsBoolean() ? 1 : 0);
    gauge(
        "quorate.proposal.queue.operations",
        "Writes waiting in the proposal queue",
        queued::getAsInt);
  }

  /** Records the size of a log entry. The proposer calls this for each entry that it submits. */
  public void entryProposed(int operations, long bytes) {
    entryOperations.record(operations);
    entryBytes.record((double) bytes);
  }

  /** Wraps the write API so that writes are timed and counted by operation and outcome. */
  public WriteApi metered(WriteApi writes) {
    return new MeteredWrites(writes, registry);
  }

  /**
   * Wraps the API so that reads are timed and counted by operation, consistency level and outcome.
   */
  public ReadApi metered(ReadApi reads) {
    return new MeteredReads(reads, registry);
  }

  /**
   * Registers the meters of watches.
   *
   * @param errors the numbers of watches that were rejected or ended, by error code
   */
  public void watches(
      IntSupplier open,
      IntSupplier catchingUp,
      LongSupplier events,
      Map<String, LongSupplier> errors) {
    gauge(
        "quorate.watches.open",
        "Open watches, including one for each lock that has waiters",
        open::getAsInt);
    gauge(
        "quorate.watches.catching.up",
        "Watches that are sending a snapshot, or have fallen behind and read the change log from"
            + " disk",
        catchingUp::getAsInt);
    counter("quorate.watch.events", "Events sent to watches", events);
    errors.forEach(
        (code, count) ->
            FunctionCounter.builder(
                    "quorate.watch.errors", retain(count), it -> (double) it.getAsLong())
                .tag("code", code)
                .description("Watches that this node rejected or ended with an error")
                .register(registry));
  }

  /** Registers the gauge for the number of open scan cursors. */
  public void cursors(IntSupplier open) {
    gauge(
        "quorate.cursors.open",
        "Open scan cursors, each of which pins a view of the state",
        open::getAsInt);
  }

  /**
   * Registers the gauge for the number of open database snapshots, which are held by scans and by
   * reads in progress.
   */
  public void openViews(IntSupplier open) {
    gauge(
        "quorate.state.views",
        "Open read views of the state; each retains the data overwritten since it was opened",
        open::getAsInt);
  }

  /**
   * Registers the counters for the state snapshots that this node has sent and received since the
   * process started.
   */
  public void snapshots(
      LongSupplier bytesSent, LongSupplier bytesReceived, LongSupplier completed) {
    counter("quorate.snapshot.sent.bytes", "Checkpoint bytes sent to other nodes", bytesSent);
    counter("quorate.snapshot.received.bytes", "Checkpoint bytes received", bytesReceived);
    counter("quorate.snapshot.installed", "Checkpoints received and installed", completed);
  }

  /**
   * Registers the meters of a node that is a mirror.
   *
   * @param hasUpstream false for a file-based replica
   */
  public void mirror(Supplier<MirrorStatus> status, boolean hasUpstream) {
    gauge(
        "quorate.mirror.serving",
        "1 if this mirror is ready to serve reads",
        () -> status.get().getServesReads() ? 1 : 0);
    counter(
        "quorate.mirror.full.syncs",
        "Times that this mirror has replaced its data with a snapshot",
        () -> status.get().getFullSyncs());
    if (!hasUpstream) {
      return;
    }
    gauge(
        "quorate.mirror.staleness.seconds",
        "Upper bound on the age of this mirror's data, measured from the leader; +Inf if unknown",
        () -> {
          MirrorStatus now = status.get();
          return now.hasStalenessMs() ? now.getStalenessMs() / 1e3 : Double.POSITIVE_INFINITY;
        });
    gauge(
        "quorate.mirror.connected",
        "1 if this mirror receives the log of an upstream",
        () -> status.get().getState().equals(MirrorReports.FOLLOWING) ? 1 : 0);
    counter(
        "quorate.mirror.received.bytes",
        "Log and snapshot bytes that this mirror has received",
        () -> status.get().getBytesReceived());
  }

  /**
   * Registers the meters for the mirrors that follow this node.
   *
   * @param below supplies the status of the mirrors below this node, at any depth
   */
  public void logShipping(
      LongSupplier bytesSent, IntSupplier connected, Supplier<List<MirrorStatus>> below) {
    MultiGauge lag =
        MultiGauge.builder("quorate.shipping.lag.seconds")
            .description("Time by which a mirror below this node trails its own upstream")
            .register(registry);
    refreshMirrors =
        () ->
            lag.register(
                below.get().stream()
                    .filter(MirrorStatus::hasLagMs)
                    .map(
                        it ->
                            MultiGauge.Row.of(Tags.of("mirror", it.getName()), it.getLagMs() / 1e3))
                    .toList(),
                true);
    counter("quorate.shipping.sent.bytes", "Log bytes sent to mirrors", bytesSent);
    gauge(
        "quorate.shipping.connected.mirrors",
        "Mirrors that follow this node directly",
        connected::getAsInt);
  }

  /** Registers the meters for scheduled backups, or only their absence if there is no schedule. */
  public void backups(Supplier<Optional<BackupStatus>> schedule) {
    boolean scheduled = schedule.get().isPresent();
    gauge(
        "quorate.backup.scheduled",
        "1 if this node is configured to create scheduled backups",
        () -> scheduled ? 1 : 0);
    if (!scheduled) {
      return;
    }
    Supplier<BackupStatus> status = () -> schedule.get().orElseThrow();
    gauge(
        "quorate.backup.age.seconds",
        "Age of the latest restorable backup on this cluster's timeline; +Inf if none is known",
        () ->
            schedule
                .get()
                .filter(BackupStatus::hasAgeMs)
                .map(it -> it.getAgeMs() / 1e3)
                .orElse(Double.POSITIVE_INFINITY));
    gauge(
        "quorate.backup.interval.seconds",
        "Configured time between backups",
        () -> status.get().getIntervalMs() / 1e3);
    counter(
        "quorate.backup.failures",
        "Failed attempts to create or prune a scheduled backup",
        () -> status.get().getFailures());
  }

  /** Registers the meters of the continuous archive. */
  public void archive(Supplier<ArchiveStatus> status, Duration interval) {
    gauge(
        "quorate.archive.recovery.point.age.seconds",
        "Age of the time up to which every acknowledged write can be restored; +Inf if unknown",
        () -> {
          ArchiveStatus current = status.get();
          return current.hasRecoveryPointAgeMs()
              ? current.getRecoveryPointAgeMs() / 1e3
              : Double.POSITIVE_INFINITY;
        });
    gauge(
        "quorate.archive.interval.seconds",
        "Configured time between archive uploads",
        () -> interval.toMillis() / 1e3);
    counter(
        "quorate.archive.failures",
        "Failed attempts to archive log entries",
        () -> status.get().getFailures());
    counter("quorate.archive.gaps", "Gaps found in the archive", () -> status.get().getGaps());
    counter(
        "quorate.archive.written.bytes",
        "Bytes written to the archive",
        () -> status.get().getBytes());
  }

  /** Returns all meters in the Prometheus text format. */
  public String scrape() {
    refresh.run();
    refreshRoundTrips.run();
    refreshMirrors.run();
    return registry.scrape();
  }

  /** Creates a history of this node's requests, which the caller must poll. */
  public ActivityHistory newActivityHistory() {
    return new ActivityHistory(registry);
  }

  @Override
  public void close() {
    NODES.remove(peerId, registry);
    process.close();
    registry.close();
  }

  MeterRegistry registry() {
    return registry;
  }

  private <T> void gauge(String name, String description, T source, ToDoubleFunction<T> value) {
    Gauge.builder(name, retain(source), value).description(description).register(registry);
  }

  private void gauge(String name, String description, DoubleSupplier value) {
    gauge(name, description, value, DoubleSupplier::getAsDouble);
  }

  /**
   * Registers the counters of access control.
   *
   * @param denials the numbers of rejected requests, by reason
   */
  public void accessControl(Map<String, LongSupplier> denials, LongSupplier auditRecordsDropped) {
    denials.forEach(
        (reason, count) ->
            FunctionCounter.builder(
                    "quorate.auth.denials", retain(count), it -> (double) it.getAsLong())
                .tag("reason", reason)
                .description("Requests rejected for their credentials, permissions or user limits")
                .register(registry));
    counter(
        "quorate.audit.dropped",
        "Audit records lost because the audit log could not be written",
        auditRecordsDropped);
  }

  private void counter(String name, String description, LongSupplier value) {
    FunctionCounter.builder(name, retain(value), it -> (double) it.getAsLong())
        .description(description)
        .register(registry);
  }

  private <T> T retain(T source) {
    sources.add(source);
    return source;
  }

  private MultiGauge lagGauge(String unit, String description) {
    return replicaGauge("lag." + unit, description);
  }

  private MultiGauge replicaGauge(String name, String description) {
    return MultiGauge.builder("quorate.replication." + name)
        .description(description)
        .register(registry);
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
