package io.quorate.harness.drill;

import io.quorate.checker.history.History;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplicationMode;
import io.quorate.client.RolledBackException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.harness.HarnessException;
import io.quorate.harness.drill.DrillReport.ClockReadingPair;
import io.quorate.harness.drill.DrillReport.RollbackReplayResult;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.text.DurationFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs one drill on the calling thread: checks the cluster's health, injects the faults under load,
 * cleans up, and builds the report.
 */
public final class DrillRun {
  /**
   * The number of writes that the availability probe (a client thread that writes sequentially)
   * must complete before the first fault is injected.
   */
  private static final int WARM_UP_WRITES = 20;

  /**
   * The number of writes that the availability probe (a client thread that writes sequentially)
   * must complete after each fault for the cluster to count as available again.
   */
  private static final int RECOVERY_WRITES = 20;

  private static final Duration WARM_UP_TIMEOUT = Duration.ofSeconds(60);

  /** How long the workload keeps running after the last fault is reverted. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  /** How long the drill waits at startup for the cluster to become healthy. */
  private static final Duration INITIAL_CHECK_TIMEOUT = Duration.ofSeconds(5);

  /** How long the drill waits between faults for the cluster to become ready for the next fault. */
  private static final Duration NEXT_FAULT_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration ELECTION_RECORD_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration DELETE_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_ELECTIONS = 50;
  private static final long POLL_INTERVAL_MS = 50;

  /**
   * The parameters of a drill run.
   *
   * @param plan the function that chooses the faults from the current cluster state
   * @param timeout the timeout of each workload request
   * @param clients the source of builders that have the endpoints and credentials of the cluster
   * @param history the history file to create
   * @param progress the consumer of human-readable progress messages
   */
  public record Config(
      Drill drill,
      Function<DrillContext, List<Fault>> plan,
      long seed,
      Duration maxGap,
      Duration timeout,
      Supplier<QuorateClientBuilder> clients,
      Optional<LocalCluster> host,
      Path history,
      List<Path> outputFiles,
      Consumer<String> progress) {}

  private final Config config;
  private final QuorateClient cluster;
  private final ClusterHealth health;
  private final CleanupStack cleanup = new CleanupStack();
  private final String prefix = "quorate-drill/" + UUID.randomUUID() + "/";
  private final ClockReadingPair startTime = ClockReadingPair.now();
  private final List<InjectedFault> injectedFaults = new ArrayList<>();
  private final List<Long> undoneAt = new ArrayList<>();
  private final List<RollbackReplayResult> replays = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();

  private DrillRun(Config config, QuorateClient cluster) {
    this.config = config;
    this.cluster = cluster;
    this.health = new ClusterHealth(cluster.admin());
  }

  /** Runs a drill and returns its report. */
  public static DrillReport of(Config config) throws Exception {
    var builder = config.clients().get().timeout(config.timeout());
    try (var cluster = builder.clientName("quorate-drill-admin").build()) {
      return new DrillRun(config, cluster).run();
    }
  }

  private DrillReport run() throws Exception {
    var status = awaitHealthy(List.of(), INITIAL_CHECK_TIMEOUT);
    requireOkToStop(plan(status).getFirst());
    try (var lock = lock()) {
      // After Ctrl-C, the JVM exits as soon as the shutdown hook has run these actions.
      cleanup.push("release the drill's lock", lock::close);
      runUnderLoad(status);
    }
    if (injectedFaults.isEmpty()) throw HarnessException.failed(String.join("; ", errors));
    return report(status.term());
  }

  private DrillLock lock() {
    try {
      return DrillLock.acquire(cluster);
    } catch (DrillLock.HeldException e) {
      throw rejection("was not started: " + e.getMessage());
    }
  }

  /**
   * Chooses the faults and their target nodes from the given cluster status. The status must be
   * current, because the leader may have changed since the drill's initial checks.
   */
  private List<Fault> plan(ClusterStatus status) throws Exception {
    var random = new Random(config.seed());
    var context =
        new DrillContext(
            status,
            admin(),
            cluster.replication(),
            config.host(),
            config.outputFiles(),
            () -> config.clients().get().timeout(config.timeout()),
            config.progress(),
            random);
    var faults = config.plan().apply(context);
    for (var fault : faults) {
      var reason = fault.unsupportedReason();
      if (reason.isPresent()) throw rejection("cannot run here: " + reason.get());
    }
    return faults;
  }

  private Admin admin() {
    return cluster.admin();
  }

  private HarnessException rejection(String reason) {
    return new HarnessException(HarnessException.Kind.REFUSED, config.drill() + " " + reason);
  }

  /**
   * Waits until the cluster is healthy and returns its status. Without the wait, a drill could be
   * rejected for a transient reason, such as a recent node restart, a leader change, or a stale
   * status from the queried node.
   */
  private ClusterStatus awaitHealthy(List<String> voters, Duration timeout)
      throws InterruptedException {
    var result = health.await(voters, timeout);
    if (result.status().isEmpty()) {
      throw rejection(
          "requires a healthy cluster: " + result.problem() + "; no fault was injected");
    }
    return result.status().get();
  }

  private void requireOkToStop(Fault fault) throws InterruptedException {
    if (!fault.stopsNode()) return;
    var unsafeReason = health.awaitSafe(fault.node(), INITIAL_CHECK_TIMEOUT);
    if (unsafeReason.isPresent()) {
      throw rejection("would make the cluster unavailable: " + unsafeReason.get());
    }
  }

  private void runUnderLoad(ClusterStatus before) throws Exception {
    var hook = new Thread(this::onShutdown, "quorate-drill-cleanup");
    Runtime.getRuntime().addShutdownHook(hook);
    var client =
        config
            .clients()
            .get()
            .timeout(config.timeout())
            .clientName("quorate-drill")
            .writeConcern(WriteConcern.COMMITTED)
            .recordHistory(config.history())
            .build();
    var load = new DrillWorkload(client, prefix, config.seed());
    try {
      cleanup.push("delete the keys under " + prefix, this::deleteKeys);
      var loadEntry = cleanup.push("stop the workload", () -> stop(load));
      load.start();
      warmUp(load);
      var voters = DrillContext.members(before);
      for (var fault : plan(awaitHealthy(voters, NEXT_FAULT_TIMEOUT)))
        runFault(fault, load, voters);
      Thread.sleep(LINGER);
      cleanup.run(loadEntry);
      load.readAll();
      if (before.writeQuorum().filter(quorum -> quorum.mode() == ReplicationMode.ASYNC).isPresent())
        replay();
    } catch (QuorateException e) {
      errors.add(String.valueOf(e.getMessage()));
    } finally {
      errors.addAll(cleanup.runAll());
      client.close();
      removeHook(hook);
    }
  }

  /**
   * Reapplies the writes that a failover rolled back because the old primary had not yet replicated
   * them. This method must run before the drill deletes its keys.
   */
  private void replay() {
    try {
      var _ = cluster.kv().get(prefix);
    } catch (WriteLostException | RolledBackException e) {
      // The failover rolled back the write that acquired the drill's lock. The client reports a
      // lost write only once, so catching the exception here lets the calls below succeed.
    }
    var replication = cluster.replication();
    for (var rollback : replication.rollbacks()) {
      if (!rollback.replayed() && rollback.written().isAfter(startTime.wall())) {
        replays.add(new RollbackReplayResult(rollback, replication.replay(rollback).size()));
      }
    }
  }

  private void onShutdown() {
    cleanup.runAll().forEach(config.progress());
  }

  static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, so the hook is already running.
    }
  }

  private void warmUp(DrillWorkload load) throws InterruptedException {
    var start = new InjectedFault("", false, false, System.nanoTime());
    if (!load.awaitAcknowledged(WARM_UP_WRITES, start, WARM_UP_TIMEOUT)) {
      throw new HarnessException(
          HarnessException.Kind.UNHEALTHY,
          "fewer than %d warm-up writes were acknowledged within %s; no fault was injected"
              .formatted(WARM_UP_WRITES, DurationFormat.of(WARM_UP_TIMEOUT)));
    }
  }

  private void runFault(Fault fault, DrillWorkload load, List<String> voters) throws Exception {
    var unsafeReason =
        fault.stopsNode()
            ? health.awaitSafe(fault.node(), NEXT_FAULT_TIMEOUT)
            : Optional.<String>empty();
    if (unsafeReason.isPresent()) {
      errors.add(
          "skipped the fault on %s because it would have made the cluster unavailable: %s"
              .formatted(fault.node(), unsafeReason.get()));
      return;
    }
    var cleanupEntry = cleanup.push("revert the fault on " + fault.node(), fault::undo);
    cleanup.runIfOpen(fault::prepare);
    var wasLeader = admin().status().isLeader(fault.node());
    config
        .progress()
        .accept("injecting a fault on " + fault.node() + (wasLeader ? " (leader)" : ""));
    var injected = inject(fault, wasLeader);
    if (!load.awaitAcknowledged(RECOVERY_WRITES, injected, fault.maxDuration())) {
      config
          .progress()
          .accept("no write was acknowledged for " + DurationFormat.of(fault.maxDuration()));
    }
    Thread.sleep(fault.linger());
    cleanup.run(cleanupEntry);
    errors.addAll(fault.violations());
    undoneAt.add(System.nanoTime());
    config.progress().accept("fault reverted; waiting for all voters to recover");
    var result = health.await(voters, RECOVERY_TIMEOUT);
    if (result.status().isEmpty()) {
      errors.add(
          "the cluster did not recover within %s after the fault was reverted: %s"
              .formatted(DurationFormat.of(RECOVERY_TIMEOUT), result.problem()));
    }
  }

  private InjectedFault inject(Fault fault, boolean wasLeader) throws Exception {
    cleanup.runIfOpen(() -> {
      var newLeader = wasLeader && fault.endsLeadership();
      var before = System.nanoTime();
      fault.inject();
      var at = fault.isGradual() ? System.nanoTime() : before;
      injectedFaults.add(
          new InjectedFault(fault.node(), wasLeader, newLeader, at, fault.promotedNanos()));
    });
    return injectedFaults.getLast();
  }

  private void stop(DrillWorkload load) throws InterruptedException {
    load.stop();
    var unresolved = load.resolveUnknownWrites();
    if (unresolved > 0) {
      errors.add(
          "%d writes with an unknown outcome could not be resolved and may still appear under %s"
              .formatted(unresolved, prefix));
    }
  }

  private void deleteKeys() {
    var _ = cluster.kv().withTimeout(DELETE_TIMEOUT).deletePrefix(prefix);
  }

  private DrillReport report(long termBefore) throws IOException, InterruptedException {
    var probeKey = DrillWorkload.probeKey(prefix);
    var history = History.read(config.history());
    var rolledBack = new HashSet<WriteAudit.Put>();
    for (var replay : replays) rolledBack.addAll(replay.puts());
    var measurements = DrillMeasurements.of(history, probeKey, injectedFaults, rolledBack);
    if (!replays.isEmpty()) checkRollbackFiles(history, rolledBack);
    return new DrillReport(
        config.drill(),
        config.seed(),
        config.maxGap(),
        startTime,
        injectedFaults,
        undoneAt,
        electionsSince(termBefore),
        measurements,
        probeKey,
        config.history(),
        replays,
        errors);
  }

  /**
   * Verifies that every acknowledged write lost in a failover appears in a rollback file, where the
   * old primary saves the writes that it discards. The writes are compared individually, because
   * equal counts would not prove that the right writes were saved.
   */
  private void checkRollbackFiles(History history, Set<WriteAudit.Put> saved) {
    var unsaved = WriteAudit.lostExcluding(saved, history);
    if (unsaved > 0) {
      errors.add(unsaved + " acknowledged writes were lost and are not in any rollback file");
    }
  }

  /**
   * Returns the elections held after the given leader term. If the drill should have caused an
   * election, waits briefly for it to appear, because the cluster records elections with a short
   * delay.
   */
  private List<Election> electionsSince(long term) throws InterruptedException {
    var expected = injectedFaults.stream().anyMatch(InjectedFault::newLeader);
    var deadline = System.nanoTime() + ELECTION_RECORD_TIMEOUT.toNanos();
    while (true) {
      var all = admin().elections(MAX_ELECTIONS);
      var since = all.stream().filter(election -> election.term() > term).toList();
      if (!since.isEmpty() || !expected || System.nanoTime() > deadline) return since;
      Thread.sleep(POLL_INTERVAL_MS);
    }
  }
}
