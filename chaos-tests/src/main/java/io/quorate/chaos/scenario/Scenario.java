package io.quorate.chaos.scenario;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.nemesis.FaultMechanism;
import io.quorate.chaos.nemesis.Nemesis;
import io.quorate.chaos.nemesis.NemesisContext;
import io.quorate.chaos.workload.Workload;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * One test run, in which workloads run against a cluster while a sequence of faults is injected.
 *
 * @param nodes the cluster size, 3 or 5
 * @param seed the seed of all random choices that workloads and nemeses make
 * @param minOperations the number of operations that each workload must complete in each observed
 *     period, such as while a fault is active; workloads with slow operations require fewer
 */
public record Scenario(
    String name,
    int nodes,
    long seed,
    List<Workload> workloads,
    List<FaultPhase> phases,
    int minOperations,
    ServerProgram program) {
  private static final Path BASE = Path.of("target", "chaos").toAbsolutePath();

  /**
   * The default number of operations that each workload must complete successfully in each observed
   * period of a scenario, such as while a fault is active.
   */
  public static final int DEFAULT_MIN_OPERATIONS = 20;

  /** The longest pause of a worker, which gives enough load without saturating the machine. */
  private static final Duration MAX_PAUSE = Duration.ofMillis(8);

  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

  public Scenario {
    workloads = List.copyOf(workloads);
    phases = List.copyOf(phases);
  }

  public Scenario(
      String name, int nodes, long seed, List<Workload> workloads, List<FaultPhase> phases) {
    this(name, nodes, seed, workloads, phases, DEFAULT_MIN_OPERATIONS, ServerProgram.RELEASED);
  }

  /** Returns the directory that receives the histories, logs and report of this run. */
  public Path directory() {
    return BASE.resolve(name);
  }

  /**
   * Runs the scenario and checks the recorded operation history of each workload for consistency
   * violations.
   *
   * @throws AssertionError if a checker finds a violation or is inconclusive, or if too few
   *     operations succeeded
   */
  public List<WorkloadResult> run() throws Exception {
    var results = check();
    var invalid = results.stream().filter(result -> !result.isValid()).toList();
    if (!invalid.isEmpty()) {
      throw new AssertionError(
          "%s, seed %d, files kept in %s: %s".formatted(name, seed, directory(), invalid));
    }
    discardData();
    return results;
  }

  /**
   * Runs the scenario and returns the checkers' results. Unlike {@link #run}, it does not throw if
   * a checker finds a violation.
   */
  public List<WorkloadResult> check() throws Exception {
    DurableFiles.deleteTree(directory());
    Files.createDirectories(directory());
    var journal = new ScenarioLog(name, directory().resolve("report.txt"));
    journal.line(
        "seed %d, %d nodes, workloads %s, nemeses %s", seed, nodes, workloadNames(), phases);
    try (var resources = FaultResources.of(mechanisms())) {
      return check(resources, journal);
    }
  }

  private String workloadNames() {
    return workloads.stream().map(Workload::name).collect(Collectors.joining(", "));
  }

  private List<FaultMechanism> mechanisms() {
    return nemeses().stream().map(Nemesis::mechanism).distinct().toList();
  }

  private List<Nemesis> nemeses() {
    return phases.stream().flatMap(phase -> phase.nemeses().stream()).toList();
  }

  private List<WorkloadResult> check(FaultResources resources, ScenarioLog journal)
      throws Exception {
    var builder =
        Cluster.named(name)
            .nodes(nodes)
            .in(directory())
            .program(program)
            .set("raft.log_segment_size", "4MiB")
            .set("raft.log_retention_bytes", "8MiB")
            .set("state.flush_bytes", "256KiB")
            .set("snapshot.rate_bytes_per_second", "2MiB");
    nemeses().forEach(nemesis -> builder.allowErrors(nemesis.errors().toArray(String[]::new)));
    resources.configure(builder);
    workloads.forEach(workload -> workload.configure(builder));
    var cluster = builder.start();
    try {
      var workerGroups = perform(cluster, resources, journal);
      var pids = cluster.nodes().stream().map(ClusterNode::pid).toList();
      cluster.close();
      requireAllExited(pids);
      return check(workerGroups, journal);
    } catch (Exception | Error e) {
      journal.line("FAILED: %s", e);
      try {
        resources.heal();
      } catch (RuntimeException suppressed) {
        e.addSuppressed(suppressed);
      }
      ClusterBuilder.fail(cluster, e);
      throw e;
    }
  }

  private static List<WorkloadResult> check(
      Map<WorkloadRunner, List<Path>> histories, ScenarioLog journal) throws IOException {
    var results = new ArrayList<WorkloadResult>();
    for (var entry : histories.entrySet()) {
      var result = WorkloadResult.of(entry.getKey().workload(), entry.getValue());
      results.add(result);
      journal.line("%s: %s", result.workload(), result);
    }
    return results;
  }

  /** Runs the workloads through all fault phases and returns the history files of each workload. */
  private Map<WorkloadRunner, List<Path>> perform(
      Cluster cluster, FaultResources resources, ScenarioLog journal) throws Exception {
    var workerGroups =
        workloads.stream()
            .map(workload ->
                new WorkloadRunner(
                    workload, cluster, directory().resolve("history"), seed, MAX_PAUSE))
            .toList();
    var errors = new ExpectedErrors(cluster, phases);
    try {
      workerGroups.forEach(WorkloadRunner::start);
      journal.line("workloads started");
      new WorkloadProgressCheck(workerGroups, cluster, minOperations).await(Duration.ZERO);
      var context = resources.nemesisContext(cluster, new SplittableRandom(seed));
      for (var phase : phases) {
        perform(phase, context, workerGroups, journal);
        errors.requireOnlyExpectedIn(phase);
      }
    } finally {
      workerGroups.forEach(WorkloadRunner::stop);
    }
    workerGroups.forEach(workers -> journal.line("%s: %s", workers.name(), workers.summary()));
    // The final reads and checks skip nodes that are down.
    var down = cluster.nodes().stream().filter(node -> !node.isUp()).toList();
    if (!down.isEmpty()) throw new AssertionError("nodes " + down + " are down after healing");
    workerGroups.forEach(WorkloadRunner::finish);
    cluster.check();
    errors.requireOnlyExpectedIn(FaultPhase.of());
    journal.line("all nodes have the same state: %s", cluster.describe());
    var histories = new LinkedHashMap<WorkloadRunner, List<Path>>();
    workerGroups.forEach(workers -> histories.put(workers, workers.close()));
    return histories;
  }

  private void perform(
      FaultPhase phase,
      NemesisContext context,
      List<WorkloadRunner> workerGroups,
      ScenarioLog journal)
      throws Exception {
    var cluster = context.cluster();
    var healers = new ArrayDeque<Nemesis.Healer>();
    journal.line("injecting %s", phase);
    try {
      for (var nemesis : phase.nemeses()) {
        healers.push(nemesis.injector().inject(context));
      }
      if (phase.impact().preservesMajority(nodes)) {
        var window = new WorkloadProgressCheck(workerGroups, cluster, minOperations);
        journal.line("progress during %s: %s", phase, window.await(phase.minDuration()));
      }
      journal.line("healing; %s", cluster.describe());
    } finally {
      while (!healers.isEmpty()) {
        healers.pop().heal();
      }
    }
    cluster.awaitAllServing(RECOVERY_TIMEOUT);
    var window = new WorkloadProgressCheck(workerGroups, cluster, minOperations);
    journal.line("progress after healing %s: %s", phase, window.await(Duration.ZERO));
    cluster.checkRaftInvariants();
  }

  private static void requireAllExited(List<Long> pids) {
    for (var pid : pids) {
      if (ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent()) {
        throw new AssertionError(
            "process " + pid + " is still running after the cluster was closed");
      }
    }
  }

  /** Deletes the nodes' data after a successful run. The histories, logs and report are kept. */
  private void discardData() throws IOException {
    for (var number = 1; number <= nodes; number++) {
      DurableFiles.deleteTree(directory().resolve("n" + number).resolve("data"));
    }
  }
}
