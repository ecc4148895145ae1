package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.nemesis.FaultMechanism;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.planted.Bug;
import io.quorate.chaos.scenario.FaultPhase;
import io.quorate.chaos.scenario.Scenario;
import io.quorate.chaos.workload.Workloads;
import io.quorate.checker.Violation;
import io.quorate.testing.TestSeed;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the history checkers by running them against servers with injected bugs, each of which they
 * must detect.
 */
@Tag(Tier.NEMESIS)
class InjectedBugsIT {
  private static final int NODES = 3;

  /**
   * The number of operations that must succeed in each phase of a fault-injection scenario. This
   * many operations are enough to trigger the bug that the test injects into the server.
   */
  private static final int OPERATIONS = 200;

  /**
   * The number of operations that must succeed in a scenario without faults. Such a scenario has
   * only one phase, so it needs more operations per phase to trigger the injected bug.
   */
  private static final int UNDISTURBED_OPERATIONS = 600;

  @Test
  void detectsReadsWithoutABarrierDuringAPartition() throws Exception {
    Privileged.require("reads behind a partition", FaultMechanism.NETWORK.missing());
    assertCaught(
        Bug.READS_WITHOUT_BARRIER, "registers", Set.of("stale-read", "lost-write"), "leader-alone");
  }

  @Test
  void detectsALeaderLeaseThatOutlivesAPause() throws Exception {
    assertCaught(
        Bug.SLEEPING_LEASE,
        "registers",
        Set.of("stale-read", "lost-write"),
        "pause-leader",
        "pause-leader",
        "pause-leader");
  }

  @Test
  void detectsAWriteAcknowledgedBeforeCommit() throws Exception {
    Privileged.require("writes behind a partition", FaultMechanism.NETWORK.missing());
    assertCaught(
        Bug.EARLY_ACKNOWLEDGEMENT, "registers", Set.of("lost-write", "stale-read"), "leader-alone");
  }

  @Test
  void detectsARetryThatIsAppliedTwice() throws Exception {
    assertCaught(
        Bug.FORGOTTEN_SESSIONS, "exactly-once", Set.of("duplicate-application"), "kill-leader");
  }

  @Test
  void detectsScanPagesFromDifferentSnapshots() throws Exception {
    assertCaught(Bug.UNPINNED_PAGES, "scans", Set.of("scan-not-pinned"));
  }

  @Test
  void detectsIgnoredSessionTokensDuringAPartition() throws Exception {
    Privileged.require("reads behind a partition", FaultMechanism.NETWORK.missing());
    assertCaught(
        Bug.IGNORED_TOKENS,
        "sessions",
        Set.of("read-your-writes", "monotonic-reads"),
        "leader-alone");
  }

  @Test
  void detectsAViolatedStalenessBoundDuringAPartition() throws Exception {
    Privileged.require("reads behind a partition", FaultMechanism.NETWORK.missing());
    assertCaught(
        Bug.CLAIMED_FRESHNESS,
        "staleness",
        Set.of("staleness-bound"),
        "minority-cut-off",
        "leader-alone");
  }

  @Test
  void detectsTransfersThatSkipTheirComparisons() throws Exception {
    assertCaught(Bug.DROPPED_COMPARES, "bank", Set.of("bank-total"));
  }

  @Test
  void detectsAppendsThatSkipTheirComparisons() throws Exception {
    assertCaught(
        Bug.DROPPED_COMPARES,
        "list-appends",
        Set.of("lost-update", "lost-write", "incompatible-order"));
  }

  @Test
  void twoWorkloadsDetectPutsThatSkipTheirPreconditions() throws Exception {
    assertCaught(
        Bug.DROPPED_PRECONDITIONS,
        Map.of(
            "locks",
            Set.of("mutual-exclusion", "fence-reused"),
            "registers",
            Set.of("broken-precondition")));
  }

  private static void assertCaught(Bug bug, String workload, Set<String> kinds, String... nemeses)
      throws Exception {
    assertCaught(bug, Map.of(workload, kinds), nemeses);
  }

  /**
   * Runs workloads against servers that have the given bug, and asserts that the checkers detect
   * it. {@code kinds} maps each workload's name to violation types, at least one of which must be
   * reported.
   */
  private static void assertCaught(Bug bug, Map<String, Set<String>> kinds, String... nemeses)
      throws Exception {
    var workloads = kinds.keySet().stream().sorted().map(Workloads::named).toList();
    var phases =
        Arrays.stream(nemeses).map(nemesis -> FaultPhase.of(Nemeses.named(nemesis))).toList();
    var name = "planted-" + bug.name().toLowerCase(Locale.ROOT).replace('_', '-');
    var results =
        new Scenario(
                name,
                NODES,
                TestSeed.value(),
                workloads,
                phases,
                phases.isEmpty() ? UNDISTURBED_OPERATIONS : OPERATIONS,
                InjectedBugs.server(bug))
            .check();
    for (var result : results) {
      var found = result.violations().stream().map(Violation::kind).collect(Collectors.toSet());
      var expected = kinds.getOrDefault(result.workload(), Set.of());
      assertFalse(found.isEmpty(), () -> bug + " was not caught: " + result);
      assertTrue(
          found.stream().anyMatch(expected::contains),
          () -> bug + " was caught as " + found + ", not as one of " + expected);
    }
  }
}
