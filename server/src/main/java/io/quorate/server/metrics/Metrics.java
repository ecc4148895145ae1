package io.quorate.server.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmInfoMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.proto.v1.AtRisk;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.ReplicaStates;
import io.quorate.server.api.WriteApi;
import io.quorate.server.raft.Consensus;
import io.quorate.server.storage.state.StateAccess;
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

/** A node's meters, in one registry. Bind each part once, then {@link #scrape}. Thread-safe. */
public final class Metrics implements AutoCloseable {
  /** Tag of the meters that come from Ratis: "peer id@group", as Ratis names its members. */
  public static final String RATIS_MEMBER = "ratis_member";

  /**
   * By Raft peer id. Ratis finds its metrics by the service loader, so the way from there to a node
   * goes through here; not through Micrometer's global registry, which is the program's.
   */
  private static final Map<String, MeterRegistry> NODES = new ConcurrentHashMap<>();

  private final String peerId;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics collector = new JvmGcMetrics();
  private final DistributionSummary entryOperations;
  private final DistributionSummary entryBytes;
  private volatile Runnable refresh = () -> {};
  private volatile Runnable refreshLinks = () -> {};

  /** What meters read: Micrometer itself would let the garbage collector have it. */
  private final Collection<Object> sources = new ConcurrentLinkedQueue<>();

  /**
   * With the process's and the JVM's own meters, and Ratis' for this peer.
   *
   * @param peerId this node's Raft peer id
   */
  public Metrics(String cluster, String node, String peerId) {
    this.peerId = peerId;
    registry.config().commonTags("cluster", cluster, "node", node);
    for (var binder :
        List.of(
            new JvmMemoryMetrics(),
            new JvmThreadMetrics(),
            new JvmInfoMetrics(),
            new ProcessorMetrics(),
            new FileDescriptorMetrics(),
            new UptimeMetrics(),
            collector)) {
      binder.bindTo(registry);
    }
    entryOperations =
        DistributionSummary.builder("quorate.proposal.entry.operations")
            .description("Writes packed into one log entry")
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
   * Where the meters of a Ratis member go.
   *
   * @param member "peer id@group"
   * @return empty for one that is no node's, as in a rehearsal
   */
  public static Optional<MeterRegistry> ofMember(String member) {
    return Optional.ofNullable(NODES.get(member.replaceFirst("@.*", "")));
  }

  /** Whether this node votes and keeps no data. */
  public void witness(boolean witness) {
    gauge("quorate.witness", "1 on a witness, which has no data", () -> witness ? 1 : 0);
  }

  /** Term, role and indexes. */
  public void raft(Consensus replicator, StateAccess replica) {
    gauge("quorate.raft.term", "Current term", replicator, it -> it.leadership().term());
    gauge(
        "quorate.raft.leader",
        "1 while this node leads",
        replicator,
        it -> it.leadership().leads() ? 1 : 0);
    gauge(
        "quorate.raft.leader.ready",
        "1 while it leads and may serve",
        replicator,
        it -> it.leadership().ready() ? 1 : 0);
    gauge(
        "quorate.raft.voters",
        "Voters in force",
        replicator,
        it -> it.membership().voters().size());
    gauge(
        "quorate.raft.commit.index",
        "Highest index known to be committed",
        replicator,
        it -> (double) it.commitIndex());
    gauge(
        "quorate.applied.index",
        "Highest index applied to the state",
        replica,
        it -> it.applied().index());
    gauge(
        "quorate.durable.index",
        "Highest index that the state keeps through a power cut",
        replica,
        it -> it.durable().index());
  }

  /**
   * The links to the other members.
   *
   * @param roundTrip by peer id; empty = not known
   */
  public void links(Consensus replicator, Function<String, Optional<Duration>> roundTrip) {
    MultiGauge seconds =
        MultiGauge.builder("quorate.link.round.trip.seconds")
            .description("To the peer and back: the shortest of the last minute")
            .register(registry);
    refreshLinks =
        () ->
            seconds.register(
                replicator.others().stream()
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
   * How far replicas are behind, and what went through this node.
   *
   * @param replicas of the leader: each; of a replica: itself
   * @param operations since the state began; never goes back
   * @param bytesSent log bytes sent to replicas since the start
   * @param bytesReceived log bytes received from leaders since the start
   */
  public void replication(
      Supplier<List<ReplicaStatus>> replicas,
      LongSupplier operations,
      LongSupplier bytesSent,
      LongSupplier bytesReceived) {
    MultiGauge seconds =
        lagGauge(
            "seconds",
            "Since when there has been a committed entry that the replica has not applied");
    MultiGauge entries =
        lagGauge(
            "entries",
            "Log entries that the replica has not applied, by its word of up to 100 ms ago");
    MultiGauge missing = lagGauge("operations", "Operations that the replica has not applied");
    MultiGauge bytes = lagGauge("bytes", "Log bytes that the replica has not applied");
    MultiGauge catchUp =
        replicaGauge("catch.up.seconds", "Until it has caught up, at its present pace");
    MultiGauge connected =
        replicaGauge("connected", "1 if the replica is connected, syncing or lagging");
    refresh =
        () -> {
          List<ReplicaStatus> now = replicas.get();
          fill(seconds, now, it -> it.getLagMs() >= 0, it -> it.getLagMs() / 1e3);
          fill(entries, now, ReplicaStatus::hasLagEntries, ReplicaStatus::getLagEntries);
          fill(missing, now, ReplicaStatus::hasLagOperations, ReplicaStatus::getLagOperations);
          fill(bytes, now, ReplicaStatus::hasLagBytes, ReplicaStatus::getLagBytes);
          fill(catchUp, now, it -> it.getCatchUpMs() >= 0, it -> it.getCatchUpMs() / 1e3);
          fill(
              connected,
              now,
              _ -> true,
              it -> ReplicaStates.isConnected(it.getReplicaState()) ? 1 : 0);
        };
    counter(
        "quorate.replication.sent.bytes",
        "Log bytes sent to replicas, after compression",
        bytesSent);
    counter("quorate.replication.received.bytes", "Log bytes received", bytesReceived);
    counter("quorate.replication.operations", "Operations applied to the state", operations);
  }

  /**
   * What would be lost with this node's disk.
   *
   * @param now empty = nothing, or it does not lead
   */
  public void atRisk(Supplier<Optional<AtRisk>> now) {
    gauge(
        "quorate.at.risk.operations",
        "Acknowledged writes that no member in reach has on disk but this leader",
        () -> now.get().map(AtRisk::getOperations).orElse(0L));
    gauge(
        "quorate.at.risk.bytes",
        "The same in bytes of log",
        () -> now.get().map(AtRisk::getBytes).orElse(0L));
    gauge(
        "quorate.at.risk.seconds",
        "Since the oldest of them was acknowledged; -1 = longer than this leader knows",
        () -> now.get().map(risk -> risk.getAgeMs() < 0 ? -1 : risk.getAgeMs() / 1e3).orElse(0.0));
  }

  /** 1 while this node's data is known to differ from that of others. */
  public void differs(BooleanSupplier differs) {
    gauge(
        "quorate.data.differs",
        "1 while this node's data is known to differ from that of others",
        () -> differs.getAsBoolean() ? 1 : 0);
  }

  /** Signs of life of this node to its leader. */
  public void heartbeats(LongSupplier sent) {
    counter(
        "quorate.replication.heartbeats",
        "Times that this node told the leader where it is though nothing had moved",
        sent);
  }

  /**
   * Writes that wait for the log.
   *
   * @param taken whether this node leads and takes writes of any kind
   */
  public void proposals(IntSupplier queued, BooleanSupplier taken) {
    gauge("quorate.writable", "1 while this node takes writes", () -> taken.getAsBoolean() ? 1 : 0);
    gauge(
        "quorate.proposal.queue.operations", "Writes that wait for their entry", queued::getAsInt);
  }

  /** Called by the proposer for each entry that it submits. */
  public void entryProposed(int operations, long bytes) {
    entryOperations.record(operations);
    entryBytes.record((double) bytes);
  }

  /** The same writes, timed and counted by operation and outcome. */
  public WriteApi metered(WriteApi writes) {
    return new MeteredWrites(writes, registry);
  }

  /** The same reads, timed and counted by operation, consistency and outcome. */
  public ReadApi metered(ReadApi reads) {
    return new MeteredReads(reads, registry);
  }

  /** States of an instant that scans hold. */
  public void pinnedPages(IntSupplier pinned) {
    gauge("quorate.reads.pinned", "Scans that hold the state of an instant", pinned::getAsInt);
  }

  /** States of an instant that anybody holds: scans, and whatever reads at this moment. */
  public void openViews(IntSupplier open) {
    gauge(
        "quorate.state.views",
        "Open views of the state; each keeps what was overwritten since",
        open::getAsInt);
  }

  /** Checkpoints, since the process started. */
  public void transfers(
      LongSupplier bytesSent, LongSupplier bytesReceived, LongSupplier completed) {
    counter("quorate.transfer.sent.bytes", "Checkpoint bytes sent to other nodes", bytesSent);
    counter("quorate.transfer.received.bytes", "Checkpoint bytes received", bytesReceived);
    counter("quorate.transfer.completed", "Checkpoints received and installed", completed);
  }

  /** Registers the backup schedule's meters, unless the node has no schedule. */
  public void backups(Supplier<Optional<BackupStatus>> schedule) {
    if (schedule.get().isEmpty()) {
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

  /** All of it in Prometheus' text format. */
  public String scrape() {
    refresh.run();
    refreshLinks.run();
    return registry.scrape();
  }

  @Override
  public void close() {
    NODES.remove(peerId, registry);
    collector.close();
    registry.close();
  }

  MeterRegistry registry() {
    return registry;
  }

  private <T> void gauge(String name, String description, T source, ToDoubleFunction<T> value) {
    Gauge.builder(name, kept(source), value).description(description).register(registry);
  }

  private void gauge(String name, String description, DoubleSupplier value) {
    gauge(name, description, value, DoubleSupplier::getAsDouble);
  }

  private void counter(String name, String description, LongSupplier value) {
    FunctionCounter.builder(name, kept(value), it -> (double) it.getAsLong())
        .description(description)
        .register(registry);
  }

  private <T> T kept(T source) {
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

  /** What is not known is absent. */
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
