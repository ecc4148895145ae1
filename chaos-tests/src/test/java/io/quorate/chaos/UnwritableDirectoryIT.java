package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.UnwritableDirectory;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.FirstWriteTimer;
import io.quorate.testing.TestScale;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Makes a directory temporarily unwritable on one node or on all nodes, and checks that the cluster
 * recovers without a restart.
 */
@Tag(Tier.SERIAL)
class UnwritableDirectoryIT {
  private static final Duration FAULT_DURATION = Duration.ofSeconds(TestScale.of(3, 15));

  /**
   * The time limit for the first write after the fault. The documented bound is 10 s, which the
   * full-scale run enforces. The default run allows more, because the machine may be busy.
   */
  private static final Duration MAX_WRITE_GAP = Duration.ofSeconds(TestScale.of(40, 10));

  @SuppressWarnings("ImmutableEnumChecker") // The enum's method references are stateless.
  private enum Part {
    /**
     * The node cannot replace {@code raft-meta}, the file that stores its term and vote, but can
     * still append entries to the open log segment.
     */
    VOTE(node -> node.group().resolve("current"), false),
    LOG(node -> node.group().resolve("current"), true),
    STATE(node -> node.group().resolve("state"), true),
    EVERYTHING(ClusterNode::data, true);

    final Function<ClusterNode, Path> directory;
    final boolean files;

    Part(Function<ClusterNode, Path> directory, boolean files) {
      this.directory = directory;
      this.files = files;
    }
  }

  private record TestCase(Part part, boolean underLoad, boolean all, boolean election) {}

  @Test
  void nodeRecoversOnceItsDirectoriesAreWritableAgain() throws Exception {
    Privileged.require(
        "an unwritable directory", FaultInjectionPrivileges.missingForUnwritableDirectories());
    Cluster.named("unwritable")
        .preset("lan")
        .set("state.flush_interval", "1s")
        .allowErrors(
            "ERROR StateMachineCallbacks the log cannot be written: ",
            "ERROR StateMachineCallbacks entry .* could not be applied: ",
            "ERROR RaftLog ",
            "ERROR SegmentedRaftLog",
            "ERROR LeaderElection .*: Failed, state=",
            "ERROR LifeCycle .* has failed ",
            "ERROR RaftStorageDirectory Failed to acquire lock on ")
        .run(cluster -> {
          for (var testCase : testCases()) {
            runTestCase(cluster, testCase);
          }
        });
  }

  private static List<TestCase> testCases() {
    var all = new ArrayList<TestCase>();
    for (var part : Part.values()) {
      for (var bits = 0; bits < 8; bits++) {
        all.add(new TestCase(part, (bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0));
      }
    }
    var sample =
        List.of(
            new TestCase(Part.VOTE, false, true, true),
            new TestCase(Part.LOG, true, false, true),
            new TestCase(Part.STATE, true, false, false),
            new TestCase(Part.EVERYTHING, true, true, false));
    return TestScale.isFull() ? all : sample;
  }

  private static void runTestCase(Cluster cluster, TestCase testCase) throws Exception {
    var pids = cluster.nodes().stream().map(ClusterNode::pid).toList();
    var expectedWrites = testCase.underLoad() ? 50 : 0;
    try (var load = BackgroundWriters.start(cluster.client(), testCase.underLoad() ? 2 : 0)) {
      load.awaitAcknowledged(expectedWrites);
      TestLog.line(
          "%s: first write after %d ms", testCase, firstWriteAfter(cluster, testCase).toMillis());
      cluster.awaitAllServing();
      load.awaitAcknowledged(expectedWrites);
      load.stop();
      load.verify(cluster);
    }
    assertEquals(
        pids,
        cluster.nodes().stream().map(ClusterNode::pid).toList(),
        "no node should have restarted");
  }

  /**
   * Makes the test case's directory temporarily unwritable. Returns the time from making it
   * writable again to the first acknowledged write.
   */
  private static Duration firstWriteAfter(Cluster cluster, TestCase testCase) throws Exception {
    var leader = cluster.leader();
    var directories = new ArrayList<UnwritableDirectory>();
    try {
      for (var node : victims(cluster, testCase)) {
        directories.add(makeUnwritable(testCase.part(), node));
      }
      if (testCase.election()) {
        // Pause the leader to force the other nodes to hold an election.
        leader.pause();
      }
      Thread.sleep(FAULT_DURATION);
      directories.forEach(UnwritableDirectory::close);
      return FirstWriteTimer.after(System.nanoTime(), cluster.client(), MAX_WRITE_GAP);
    } finally {
      directories.forEach(UnwritableDirectory::close);
      if (leader.isPaused()) {
        leader.resume();
      }
    }
  }

  /**
   * Returns the nodes whose directory the test case makes unwritable: all nodes, the leader, or a
   * follower whose vote is needed in an election.
   */
  private static List<ClusterNode> victims(Cluster cluster, TestCase testCase) {
    return testCase.all()
        ? cluster.nodes()
        : List.of(testCase.election() ? cluster.followers().getFirst() : cluster.leader());
  }

  private static UnwritableDirectory makeUnwritable(Part part, ClusterNode node) {
    return part.files
        ? UnwritableDirectory.make(part.directory.apply(node))
        : UnwritableDirectory.makeWithoutFiles(part.directory.apply(node));
  }
}
