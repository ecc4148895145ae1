package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;
import static io.quorate.server.ratis.TestGroup.membership;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests membership changes, and replication to the added members, with real Ratis servers. */
@Tag("integration")
class AddedMemberTest {
  @TempDir Path directory;

  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, Duration.ofMillis(75), TestRatis::host);
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void aStoppedLearnerDoesNotBlockTheNextChange() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());

    var second = group.start(b, List.of(a), List.of(b));
    changeMembership(leader, List.of(a), List.of(b));
    awaitCaughtUp(leader, second);
    group.stop(second);

    group.start(c, List.of(a), List.of(c));
    changeMembership(leader, List.of(a), List.of(b, c));

    // The leader must still replicate to the learner that was down.
    var restarted = group.start(b, List.of(a), List.of(b));
    awaitCaughtUp(leader, restarted);
  }

  /**
   * Runs with and without write load, because Ratis rechecks a pending membership change only when
   * a new member acknowledges entries or when the leader is idle.
   */
  @ParameterizedTest(name = "one write every {0} ms")
  @ValueSource(longs = {5, 3_600_000})
  void anUnresponsiveLearnerDoesNotBlockTheNextChange(long writeIntervalMs) throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var unresponsive = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));
    var entry = new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));
    try (var _ =
        new BackgroundTask(
                "writes",
                () -> {
                  var committed = entries.add();
                  entries.submit(division(leader), entry, committed);
                  committed.get(10, TimeUnit.SECONDS);
                })
            .every(Duration.ofMillis(writeIntervalMs))) {
      changeMembership(leader, List.of(a), List.of(unresponsive));

      var added = group.start(c, List.of(a), List.of(c));
      changeMembership(leader, List.of(a), List.of(c));
      var index = division(leader).getInfo().getLastAppliedIndex();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> division(added).getInfo().getLastAppliedIndex() >= index);
    }
  }

  @Test
  void rejectsAChangeOfSeveralVoters() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var dead = TestRatis.peer("c", TestRatis.freePort());
    var d = TestRatis.peer("d", TestRatis.freePort());
    var leader = startTwoVoters(a, b);
    changeMembership(leader, List.of(a, b), List.of(dead, d));
    var outdated = membership(division(leader));
    changeMembership(leader, List.of(a, b, dead), List.of(d));
    var current = membership(division(leader));

    // Compared with the outdated membership, the replacement appears to change only one voter.
    for (var expected : List.of(current, outdated)) {
      var failure =
          assertThrows(
              ExecutionException.class,
              () -> changeMembership(leader, expected, List.of(a, b, d), List.of()));
      assertEquals(
          ErrorCode.REFUSED,
          assertInstanceOf(RequestException.class, failure.getCause()).error().getCode());
      assertEquals(current, membership(division(leader)));
    }

    changeMembership(leader, List.of(a, b), List.of(d));
    changeMembership(leader, List.of(a, b, d), List.of());
  }

  @Test
  void theNextLeaderCompletesAPromotionOrDemotion() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = startTwoVoters(a, b);
    changeMembership(leader, List.of(a, b), List.of(c));

    changeAcrossAnElection(leader, List.of(a, b, c), List.of());
    changeAcrossAnElection(leader, List.of(a, b), List.of(c));
  }

  /**
   * Fails all appends until the leader steps down. It wins again, because its log is the longest.
   */
  private static void changeAcrossAnElection(
      RaftServer leader, List<PeerAddress> voters, List<PeerAddress> learners) throws IOException {
    String injectionPoint = "RaftServerImpl.appendEntries";
    var log = division(leader).getRaftLog();
    long index = log.getNextIndex();
    CodeInjectionForTesting.put(
        injectionPoint,
        (_, _, _) -> {
          if (log.getNextIndex() > index) {
            throw new IllegalStateException("injected append failure");
          }
          return false;
        });
    try {
      assertThrows(ExecutionException.class, () -> changeMembership(leader, voters, learners));
    } finally {
      CodeInjectionForTesting.remove(injectionPoint);
    }
    Awaitility.await("a leader is ready")
        .atMost(Duration.ofSeconds(30))
        .until(() -> division(leader).getInfo().isLeaderReady());
    assertEquals(
        voters.stream().map(PeerAddress::id).toList(),
        membership(division(leader)).allVoters().sorted().toList());
  }

  /**
   * Ratis does not invalidate its cache of the followers' progress when it restarts an appender. In
   * 3.3.0, this is harmless only because the cache is never used while the leader is a voter.
   */
  @Test
  void aVoterCountsTowardCommitsAfterItsAppenderRestarts() throws Exception {
    var leader =
        division(
            startTwoVoters(
                TestRatis.peer("a", TestRatis.freePort()),
                TestRatis.peer("b", TestRatis.freePort())));
    var failedAppender = new CompletableFuture<Thread>();
    CodeInjectionForTesting.put(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
        (_, _, _) -> {
          if (failedAppender.complete(Thread.currentThread())) {
            throw new IllegalStateException("injected appender failure");
          }
          return false;
        });
    try {
      assertTrue(failedAppender.get(30, TimeUnit.SECONDS).join(Duration.ofSeconds(30)));
    } finally {
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }

    long index = leader.getRaftLog().getNextIndex();
    long term = leader.getInfo().getCurrentTerm();
    var entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));
    entries.submit(
        leader, new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop()))), entries.add());
    Awaitility.await().until(() -> leader.getRaftLog().getLastCommittedIndex() >= index);
    assertEquals(term, leader.getInfo().getCurrentTerm());
  }

  /** Returns the server of the first voter, which is the leader. */
  private RaftServer startTwoVoters(PeerAddress a, PeerAddress b) throws Exception {
    var leader = group.start(a, List.of(a), List.of());
    // Without a configuration that lists it, the new voter does not campaign before it is added.
    group.start(b, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    changeMembership(leader, List.of(a, b), List.of());
    return leader;
  }

  private static void changeMembership(
      RaftServer leader, List<PeerAddress> voters, List<PeerAddress> learners) throws Exception {
    changeMembership(leader, membership(division(leader)), voters, learners);
  }

  private static void changeMembership(
      RaftServer leader, Membership expected, List<PeerAddress> voters, List<PeerAddress> learners)
      throws Exception {
    var requests = new RaftAdminRequestFactory("a", RaftGroupId.valueOf(TestGroup.ID));
    new RaftAdminClient(leader, requests, new RaftExceptionTranslator(() -> ""))
        .setConfiguration(expected, voters, learners)
        .get(30, TimeUnit.SECONDS);
  }

  private static void awaitCaughtUp(RaftServer leader, RaftServer other) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () ->
                division(other).getInfo().getLastAppliedIndex()
                    == division(leader).getInfo().getLastAppliedIndex());
  }
}
