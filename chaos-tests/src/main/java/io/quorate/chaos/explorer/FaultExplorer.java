package io.quorate.chaos.explorer;

import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.NodeFaults;
import io.quorate.chaos.explorer.Plan.Action;
import io.quorate.chaos.invariant.RareState;
import io.quorate.chaos.scenario.ScenarioLog;
import io.quorate.chaos.scenario.WorkloadResult;
import io.quorate.chaos.scenario.WorkloadRunner;
import io.quorate.chaos.workload.LockWorkload;
import io.quorate.chaos.workload.ReadAfterWriteWorkload;
import io.quorate.chaos.workload.RegisterWorkload;
import io.quorate.chaos.workload.Workload;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs plans, each on a new in-process cluster under load. Raft's invariants are checked after each
 * step, availability and truthfulness where the plan says so, and the recovery and the clients'
 * histories at the end. Not thread-safe.
 */
public final class FaultExplorer {
  /** The longest pause of a worker. The nodes and the clients share the processors. */
  private static final Duration MAX_PAUSE = Duration.ofMillis(100);

  private final Map<RareState, Integer> reached = new EnumMap<>(RareState.class);
  private final Supplier<List<Workload>> newWorkloads;

  /** Creates an explorer that runs the register, lock and read-after-write workloads. */
  public FaultExplorer() {
    this(() -> List.of(new RegisterWorkload(), new LockWorkload(), new ReadAfterWriteWorkload()));
  }

  public FaultExplorer(Supplier<List<Workload>> newWorkloads) {
    this.newWorkloads = newWorkloads;
  }

  /** Returns how often the plans so far have reached each state. Those never reached are absent. */
  public Map<RareState, Integer> rareStates() {
    return Collections.unmodifiableMap(reached);
  }

  /**
   * Runs a plan.
   *
   * @param seed the seed of the clients' operations
   * @throws AssertionError if a check fails; the message has the plan's text form, and the
   *     directory in which the logs and the data are kept
   */
  public void run(Plan plan, long seed) {
    var workloads = newWorkloads.get();
    var builder = builder(plan);
    workloads.forEach(workload -> workload.configure(builder));
    var cluster = builder.start();
    try {
      run(plan, cluster, workloads, seed);
    } catch (IOException | RuntimeException | Error e) {
      var state = cluster.describe();
      cluster.dumpThreads();
      try {
        cluster.close();
      } catch (RuntimeException | Error suppressed) {
        e.addSuppressed(suppressed);
      }
      throw new AssertionError(
          "the plan \"%s\" failed: %s%nnodes: %s%nfiles: %s"
              .formatted(plan, e, state, cluster.directory()),
          e);
    }
    cluster.rareStates().forEach((state, count) -> reached.merge(state, count, Integer::sum));
    ClusterBuilder.discard(cluster);
  }

  private static ClusterBuilder builder(Plan plan) {
    var builder =
        Cluster.named("explorer")
            .inProcess()
            .laterNodes(2)
            .set("raft.election_timeout_min", "300ms")
            .set("raft.election_timeout_max", "600ms")
            .set("raft.heartbeat_interval", "100ms")
            .set("raft.request_timeout", "1s")
            .set("membership.bootstrap_delay", "0s")
            .set("raft.log_retention_bytes", "8MiB")
            .set("change_log.bytes", "1MiB")
            .set("state.flush_bytes", "256KiB")
            .allowErrors("the full sync failed and will be retried");
    if (plan.has(Action.NO_DNS)) builder.hostNames();
    if (plan.has(Action.SLOW_DISK)) {
      builder.set("disk.stall_timeout", ActiveFaults.DISK_STALL_TIMEOUT.toMillis() + "ms");
    }
    if (plan.has(Action.BLOCK_APPLY, Action.BLOCK_PROPOSER, Action.DEADLOCK)) {
      builder.allowErrors(NodeFaults.BLOCKED_THREAD_ERRORS);
    }
    if (plan.has(Action.HALT)) builder.allowErrors(Operator.HALT_REASON);
    if (plan.has(Action.FAIL_WRITES)) {
      builder.allowErrors(
          "\\.new: Is a directory",
          "LeaderElection.*: Failed, state=",
          "a promotion step failed",
          "QuorateStateMachine.* has failed \\(STARTING");
    }
    return switch (plan.topology()) {
      case CONSENSUS -> builder;
      case MIRROR -> builder.mirror("m1", "n2", "n3");
      case WITNESS -> builder.nodes(2).laterNodes(3);
      case ELECTED_ASYNC ->
          builder.set("replication.mode", "async").set("replication.auto_failover", "true");
      case ASYNC -> builder.primary("async");
      case SEMI_SYNC -> builder.primary("semi-sync");
      case SYNC -> builder.primary("sync").set("replication.sync_quorum", "2");
    };
  }

  private static void run(Plan plan, Cluster cluster, List<Workload> selected, long seed)
      throws IOException {
    var journal = ScenarioLog.inFile(cluster.directory().resolve("report.txt"));
    var histories = cluster.directory().resolve("history");
    var workloads =
        selected.stream()
            .map(workload -> new WorkloadRunner(workload, cluster, histories, seed, MAX_PAUSE))
            .toList();
    journal.line("%s", plan);
    try {
      try (var operator = new Operator(cluster, plan.topology(), journal)) {
        workloads.forEach(WorkloadRunner::start);
        awaitProgress(workloads.getFirst(), cluster);
        for (var step : plan.steps()) {
          operator.perform(step);
          // A check takes longer than many of the operations that the next step is to interrupt.
          if (!step.overlaps()) cluster.checkRaftInvariants();
        }
        operator.recover();
        workloads.forEach(workload -> awaitProgress(workload, cluster));
      } finally {
        workloads.forEach(WorkloadRunner::requestStop);
      }
      workloads.forEach(WorkloadRunner::stop);
      workloads.forEach(WorkloadRunner::finish);
      cluster.check();
      checkHistories(workloads);
      journal.line("passed");
    } finally {
      workloads.forEach(WorkloadRunner::close);
    }
  }

  private static void awaitProgress(WorkloadRunner workload, Cluster cluster) {
    var before = workload.succeeded();
    Await.until(
        "the workload " + workload.name() + " makes progress",
        Cluster.TIMEOUT,
        () -> workload.succeeded() > before,
        cluster::describe);
  }

  private static void checkHistories(List<WorkloadRunner> workloads) throws IOException {
    for (var workload : workloads) {
      var result = WorkloadResult.of(workload.workload(), workload.close());
      if (!result.isValid()) throw new AssertionError(result);
    }
  }
}
