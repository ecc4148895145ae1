package io.quorate.server.metrics;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.WriteApi;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.Leadership;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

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
  private final Meters meters = new Meters(registry);
  private final LeaderChangeCounter leaderChanges = new LeaderChangeCounter();

  /**
   * Creates a node's meter registry with the process and JVM meters. The Raft library, Apache
   * Ratis, publishes its metrics for this node in the same registry.
   *
   * @param peerId this node's Raft peer ID
   */
  public Metrics(String cluster, String node, String peerId, ProcessResources resources) {
    this.node = node;
    this.peerId = peerId;
    // etcd's alerts aggregate over members by dropping only the labels that they know.
    var common = MeterFilter.commonTags(Tags.of("cluster", cluster, "node", node));
    registry
        .config()
        .meterFilter(
            MeterFilter.forMeters(
                id -> !id.getName().startsWith("etcd.") && !id.getName().startsWith("grpc.server."),
                common));
    process = new ProcessMetrics(registry, resources);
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

  public void witness(boolean witness) {
    meters.flag(
        "quorate.witness", "1 if this node is a witness, which stores no data", () -> witness);
  }

  /** Registers the gauges for the Raft term, role, voters and indexes. */
  public void raft(Consensus replicator, StateAccess state) {
    meters.gauge("quorate.raft.term", "Current Raft term", () -> replicator.leadership().term());
    meters.flag(
        "quorate.raft.leader",
        "1 if this node is the leader; `node_id` repeats the node's name",
        () -> replicator.leadership().isLeader(),
        "node_id",
        node);
    meters.flag(
        "quorate.raft.leader.ready",
        "1 if this node is the leader and is ready to serve",
        () -> replicator.leadership().ready());
    meters.gauge(
        "quorate.raft.voters",
        "Number of voters in the current configuration",
        () -> replicator.membership().voters().size());
    meters.gauge(
        "quorate.raft.commit.index",
        "Highest log index known to be committed",
        () -> (double) replicator.commitIndex());
    state(state);
  }

  /**
   * Registers the meters for the presence of a leader, the election timeout and leader changes.
   *
   * @param hasLeader whether this node is a ready leader, or has recently heard from a leader
   */
  public void leadership(Consensus replicator, BooleanSupplier hasLeader) {
    meters.flag(
        "quorate.raft.has.leader",
        "1 if this node is a ready leader, or is in contact with a leader",
        hasLeader);
    meters.gauge(
        "quorate.raft.election.timeout.seconds",
        "Current maximum election timeout, which grows while this node or its leader is slow",
        () -> replicator.electionTimeout().max().toMillis() / 1e3);
    for (var reason : ElectionTimeout.Reason.values()) {
      meters.flag(
          "quorate.raft.election.timeout.reason",
          "1 for the `reason` that determines the current election timeout",
          () -> replicator.electionTimeout().reason() == reason,
          "reason",
          reason.toString());
    }
    replicator.onLeadershipChange(() -> leaderChanges.observe(replicator.leadership()));
    meters.counter(
        "quorate.raft.leader.changes",
        "Elections and promotions that this node has seen since its first leader",
        leaderChanges);
  }

  /** Registers the meters of etcd that its standard alerts use, and that mean the same here. */
  public void etcd(BooleanSupplier hasLeader, LocalState state) {
    meters.flag("etcd.server.has.leader", "The same as quorate_raft_has_leader", hasLeader);
    meters.counter(
        "etcd.server.leader.changes.seen",
        "The same as quorate_raft_leader_changes_total",
        leaderChanges);
    engineGauge(
        "etcd.mvcc.db.total.size.in.bytes",
        "The same as quorate_data_size_bytes",
        state,
        it -> it.stats().diskBytes());
    Timer.builder(EtcdMetrics.FSYNC)
        .description("Time of an fsync of the Raft log")
        .serviceLevelObjectives(
            IntStream.range(0, 14)
                .mapToObj(i -> Duration.ofMillis(1L << i))
                .toArray(Duration[]::new))
        .register(registry);
  }

  public EtcdMetrics etcdCalls() {
    return new EtcdMetrics(registry);
  }

  public void selfCheckFailures(LongSupplier failures) {
    meters.counter(
        "quorate.raft.self.check.failures",
        "Times that this node found its Raft configuration or log inconsistent with its state",
        failures);
  }

  public void faults(Predicate<FaultKind> isPresent) {
    for (FaultKind kind : EnumSet.complementOf(EnumSet.of(FaultKind.UNKNOWN))) {
      meters.flag(
          "quorate.health.fault",
          "1 while this node has a fault of the given `kind`",
          () -> isPresent.test(kind),
          "kind",
          kind.label());
    }
  }

  public void failureTolerance(IntSupplier tolerance) {
    meters.gauge(
        "quorate.failure.tolerance",
        "On the leader, how many more voters can fail before writes stop; 0 on other nodes",
        tolerance::getAsInt);
  }

  public void logSize(LongSupplier bytes) {
    meters.gauge(
        "quorate.raft.log.size.bytes",
        "Size of the Raft log on disk",
        () -> (double) bytes.getAsLong());
  }

  /** Registers the gauges for the contents of the database, which are NaN while it is closed. */
  public void contents(LocalState state) {
    engineGauge(
        "quorate.keys",
        "Number of keys; an estimate unless the header table is complete",
        state,
        Engine::countKeys);
    engineGauge(
        "quorate.header.table.keys",
        "Keys in the header table, whose writes do not have to read the previous value",
        state,
        it -> it.headerStats().keys());
    engineGauge(
        "quorate.header.table.size.bytes",
        "Memory of the header table, which state.header_table limits",
        state,
        it -> it.headerStats().bytes());
    engineGauge(
        "quorate.header.table.complete",
        "1 if the header table has every key; 0 while it is loaded, or if the keys have not fit",
        state,
        it -> it.headerStats().complete() ? 1 : 0);
    engineGauge(
        "quorate.data.size.bytes",
        "Size of the database files, without the Raft log and the search indexes",
        state,
        it -> it.stats().diskBytes());
    engineGauge(
        "quorate.change.log.size.bytes",
        "Size of the change log on disk, which is part of quorate_data_size_bytes",
        state,
        Engine::changeLogDiskBytes);
    engineGauge("quorate.sessions", "Client sessions in the cluster", state, Engine::countSessions);
    engineGauge(
        "quorate.leases",
        "Leases in the cluster, including those of locks",
        state,
        Engine::countLeases);
  }

  private void engineGauge(
      String name, String description, LocalState state, ToLongFunction<Engine> value) {
    meters.gauge(
        name,
        description,
        () -> state.query(engine -> (double) value.applyAsLong(engine)).orElse(Double.NaN));
  }

  /** Registers the gauges for the applied and the flushed position of the state machine. */
  public void state(StateAccess state) {
    meters.gauge(
        "quorate.applied.index",
        "Highest log index applied to the state machine",
        () -> state.applied().index());
    meters.gauge(
        "quorate.durable.index",
        "Highest applied log index that the state machine has flushed to disk",
        () -> state.durable().index());
  }

  /**
   * Registers the gauges for write availability and the length of the proposal queue.
   *
   * @param writable whether this node is the leader and accepts all kinds of writes
   */
  public void proposals(IntSupplier queued, BooleanSupplier writable) {
    meters.flag("quorate.writable", "1 if this node accepts writes and commits them", writable);
    meters.gauge(
        "quorate.proposal.queue.operations",
        "Writes waiting in the proposal queue",
        queued::getAsInt);
  }

  /** Records the size of a log entry. The proposer calls this for each entry that it submits. */
  public void entryProposed(int operations, long bytes) {
    entryOperations.record(operations);
    entryBytes.record((double) bytes);
  }

  /** Wraps the API so that its reads and writes are timed and counted. */
  public KvApi metered(KvApi api) {
    return new KvApi(metered(api.writes()), metered(api.reads()), api.watches());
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
    meters.gauge(
        "quorate.watches.open",
        "Open watches, including one for each lock that has waiters",
        open::getAsInt);
    meters.gauge(
        "quorate.watches.catching.up",
        "Watches that are sending a snapshot, or have fallen behind and read the change log from"
            + " disk",
        catchingUp::getAsInt);
    meters.counter("quorate.watch.events", "Events sent to watches", events);
    errors.forEach((code, count) ->
        meters.counter(
            "quorate.watch.errors",
            "Watches that this node rejected or ended with an error",
            count,
            "code",
            code));
  }

  /**
   * Registers the gauges for the measured recall of vector searches.
   *
   * @param estimates supplies the estimates by collection name
   */
  public void recall(Supplier<Map<String, RecallEstimate>> estimates) {
    MultiGauge recall =
        meters.multiGauge(
            "quorate.search.recall",
            "Mean recall of recently sampled approximate vector searches, from 0 to 1");
    MultiGauge samples =
        meters.multiGauge(
            "quorate.search.recall.samples",
            "Number of searches that `quorate_search_recall` is based on");
    meters.beforeScrape(() -> {
      Map<String, RecallEstimate> now = estimates.get();
      recall.register(rows(now, RecallEstimate::getValue), true);
      samples.register(rows(now, RecallEstimate::getSamples), true);
    });
  }

  private static List<MultiGauge.Row<Number>> rows(
      Map<String, RecallEstimate> estimates, Function<RecallEstimate, Number> value) {
    return estimates.entrySet().stream()
        .map(
            it -> MultiGauge.Row.of(Tags.of("collection", it.getKey()), value.apply(it.getValue())))
        .toList();
  }

  public void largeReads(LongSupplier count) {
    meters.gauge(
        "quorate.reads.large",
        "Large reads that are running or waiting for their turn",
        count::getAsLong);
  }

  public void cursors(IntSupplier open) {
    meters.gauge(
        "quorate.cursors.open",
        "Open scan cursors, each of which pins a view of the state",
        open::getAsInt);
  }

  /**
   * Registers the gauge for the number of open database snapshots, which are held by scans and by
   * reads in progress.
   */
  public void openViews(IntSupplier open) {
    meters.gauge(
        "quorate.state.views",
        "Open read views of the state; each retains the data overwritten since it was opened",
        open::getAsInt);
  }

  /**
   * Registers the counters of access control.
   *
   * @param denials the numbers of rejected requests, by reason
   */
  public void accessControl(Map<String, LongSupplier> denials, LongSupplier auditRecordsDropped) {
    denials.forEach((reason, count) ->
        meters.counter(
            "quorate.auth.denials",
            "Requests rejected for their credentials, permissions or user limits",
            count,
            "reason",
            reason));
    meters.counter(
        "quorate.audit.dropped",
        "Audit records lost because the audit log could not be written",
        auditRecordsDropped);
  }

  public ReplicationMetrics replication() {
    return new ReplicationMetrics(meters);
  }

  public MirrorMetrics mirrors() {
    return new MirrorMetrics(meters);
  }

  public BackupMetrics backups() {
    return new BackupMetrics(meters);
  }

  /**
   * Returns all meters in the Prometheus text format. Scrapes run one at a time, because each one
   * replaces the per-peer series, which a concurrent scrape would miss or see twice.
   */
  public synchronized String scrape() {
    meters.refresh();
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

  /**
   * Counts the terms in which this node has seen a leader, except for the first one, so that a
   * restart of this node does not count as a leader change. Thread-safe.
   */
  static final class LeaderChangeCounter implements LongSupplier {
    private long lastTerm = -1;
    private long changes;

    synchronized void observe(Leadership leadership) {
      if (!leadership.leader().isEmpty() && leadership.term() > lastTerm) {
        changes += lastTerm < 0 ? 0 : 1;
        lastTerm = leadership.term();
      }
    }

    @Override
    public synchronized long getAsLong() {
      return changes;
    }
  }

  /**
   * Exports a request counter for every outcome, starting at 0. A latency histogram appears only
   * with its first request, so Prometheus' {@code rate} would miss the first errors of each kind.
   * The counters add up the histograms during a scrape, and cost nothing on the request path.
   */
  static final class RequestCounters {
    private RequestCounters() {}

    static void register(MeterRegistry registry) {
      for (String type : List.of("read", "write")) {
        for (ErrorCode code : ErrorCode.values()) {
          if (code != ErrorCode.UNRECOGNIZED) {
            String outcome = OutcomeTimers.name(code);
            FunctionCounter.builder("quorate.requests", registry, it -> count(it, type, outcome))
                .description("Reads and writes that this node received from clients and completed")
                .tags("type", type, "outcome", outcome)
                .register(registry);
          }
        }
      }
    }

    private static double count(MeterRegistry registry, String type, String outcome) {
      return registry.find("quorate." + type).tag("outcome", outcome).timers().stream()
          .mapToDouble(Timer::count)
          .sum();
    }
  }
}
