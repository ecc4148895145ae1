package io.quorate.server.cluster.election;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeRegistry;
import io.quorate.server.cluster.FakeReplicator;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests how a former leader tells the new leader why it lost leadership. The node under test is a,
 * which was the leader of {a, b, c} in term 5.
 */
class LeadershipLossReporterTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").lead(5);
  private final FakeElectionSignals signals = new FakeElectionSignals().withWonElection(5, "a");
  private final List<String> sent = new ArrayList<>();
  private FormerLeader last = FormerLeader.getDefaultInstance();
  private boolean recovered = true;
  private boolean accepted = true;
  private long nanos = 1;
  private final FakeRegistry registry = new FakeRegistry(raft);
  private final ElectionRecorder elections =
      new ElectionRecorder(
          raft,
          registry,
          command -> CompletableFuture.failedFuture(RequestException.unavailable("cut off")),
          signals,
          new StepDownAnnouncements(),
          (former, term) -> LeaderFailureReport.NONE,
          InstantSource.system(),
          Thread::startVirtualThread);
  private final LeadershipLossReporter reporter =
      new LeadershipLossReporter(
          raft,
          signals,
          elections,
          () -> recovered,
          (leader, message) -> {
            sent.add(leader);
            last = message;
            return accepted
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(RequestException.unavailable("not yet"));
          },
          () -> nanos);

  private int poll(int times) {
    for (int i = 0; i < times; i++) {
      reporter.poll();
    }
    return sent.size();
  }

  @Test
  void reportsItsStallToTheNextLeaderOnce() {
    assertEquals(0, poll(3), "a is still the leader");
    signals.stall = Optional.of(new Stall("gc", "was paused"));
    signals.unknownEntries = 2;
    raft.follow("", 6);
    assertEquals(0, poll(3), "there is no leader");
    raft.follow("c", 6);
    assertEquals(1, poll(5));
    assertEquals(List.of("c"), sent);
    assertEquals(
        FormerLeader.newBuilder()
            .setNodeId("a")
            .setTerm(5)
            .setKind("gc")
            .setCause("was paused")
            .setUnknownEntries(2)
            .addTermLeaders(TermLeader.newBuilder().setTerm(5).setNodeId("a"))
            .build(),
        last);
  }

  @Test
  void retriesWithTheCurrentLeaderUntilAccepted() {
    accepted = false;
    raft.follow("c", 6);
    assertEquals(2, poll(2));
    raft.follow("b", 7);
    accepted = true;
    assertEquals(3, poll(4));
    assertEquals(List.of("c", "c", "b"), sent);
  }

  @Test
  void reportsOnceForEachTermAsLeader() {
    raft.follow("c", 6);
    assertEquals(1, poll(1));
    signals.withWonElection(7, "a");
    raft.lead(7);
    assertEquals(1, poll(2));
    raft.follow("b", 8);
    assertEquals(2, poll(3));
    assertEquals(7, last.getTerm());
  }

  @Test
  void waitsForRecoveryAndEventuallyStopsRetrying() {
    recovered = false;
    raft.follow("c", 6);
    assertEquals(0, poll(3));
    recovered = true;
    accepted = false;
    assertEquals(2, poll(2));
    nanos += Duration.ofMinutes(6).toNanos();
    assertEquals(2, poll(3));
  }

  @Test
  void sendsUncommittedElectionRecords() {
    elections.start();
    await().until(() -> !elections.unrecorded().isEmpty());
    raft.follow("c", 6);
    assertEquals(1, poll(3));
    assertEquals(5, last.getUnrecorded(0).getTerm());
    assertEquals(List.of(), elections.unrecorded());
  }

  @Test
  void sendsNothingIfItWasNeverTheLeader() {
    signals.won = new FakeElectionSignals().won;
    raft.follow("c", 6);
    assertEquals(0, poll(3));
  }
}
