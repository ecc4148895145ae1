package io.quorate.chaos;

import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.scenario.FaultPhase;
import io.quorate.chaos.scenario.Scenario;
import io.quorate.chaos.workload.Workload;
import io.quorate.chaos.workload.Workloads;
import io.quorate.testing.TestSeed;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs workloads under every nemesis. The random seed determines only the order of the nemeses and
 * which of them run together.
 */
@Tag(Tier.NEMESIS)
class AllNemesesIT {
  private static final int NODES = 3;

  /**
   * The workloads to run. The workload named "outcomes" is left out because it is slow while nodes
   * are down.
   */
  private static final List<Workload> WORKLOADS =
      Workloads.all().stream().filter(workload -> !workload.name().equals("outcomes")).toList();

  @Test
  void workloadsPassUnderFaultsThatPreserveData() throws Exception {
    run(
        "all-nemeses",
        WORKLOADS,
        "kill-leader",
        "kill-and-restart-at-once",
        "kill-follower",
        "pause-leader",
        "pause-follower",
        "rolling-restart",
        "starved-leader",
        "starved-cluster",
        "leader-alone",
        "minority-cut-off",
        "bridge",
        "one-way",
        "flapping",
        "reset-links",
        "refusing-firewall",
        "lossy",
        "slow-link",
        "delayed",
        "lost-replies",
        "leader-48h-ahead",
        "skewed-clocks",
        "step-downs",
        "transfers");
  }

  @Test
  void coreWorkloadsPassUnderDiskAndClusterWideFaults() throws Exception {
    run(
        "all-nemeses-disks",
        Stream.of("registers", "counter", "bank", "sessions").map(Workloads::named).toList(),
        "kill-all",
        "disk-full",
        "disk-stalled",
        "disk-hangs",
        "disk-slow",
        "power-cut",
        "power-cut-of-all",
        "torn-log-tail",
        "corrupted-log-tail",
        "wipe-and-rejoin",
        "demote-and-promote");
  }

  @Test
  void outcomesAreReportedCorrectlyAcrossLeaderChanges() throws Exception {
    run("outcomes", List.of(Workloads.named("outcomes")), "step-downs", "kill-and-restart-at-once");
  }

  private static void run(String name, List<Workload> workloads, String... nemeses)
      throws Exception {
    var faults = Stream.of(nemeses).map(Nemeses::named).toList();
    faults.forEach(fault -> Privileged.require(fault.toString(), fault.mechanism().missing()));
    var random = TestSeed.random(name);
    var phases = FaultPhase.composed(FaultPhase.shuffled(faults, random), NODES, random);
    new Scenario(name, NODES, TestSeed.value(), workloads, phases).run();
  }
}
