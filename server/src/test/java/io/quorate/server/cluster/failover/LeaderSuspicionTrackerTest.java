package io.quorate.server.cluster.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.failover.LeaderSuspicionTracker.LeaderSuspicion;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.SuccessorRank;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeaderSuspicionTrackerTest {
  private static final long TERM = 7;
  private final LeaderSuspicionTracker tracker = new LeaderSuspicionTracker();
  private final Membership three = new FakeReplicator("a").voters("a", "b", "x").membership();

  private void reportLoss(String voter, long lastIndex, long atMs) {
    tracker.add(
        new LeaderSuspicion(
            new SuccessorRank(voter, 100, false, 0),
            "x",
            TERM,
            new TermIndex(TERM, lastIndex),
            false),
        atMs * 1_000_000);
  }

  private OptionalInt rank(String self, Membership membership, long atMs) {
    return tracker.rank(self, "x", TERM, membership, atMs * 1_000_000);
  }

  @Test
  void oneOfThreeIsNotAMajority() {
    reportLoss("a", 10, 0);
    assertEquals(OptionalInt.empty(), rank("a", three, 0));
  }

  @Test
  void theLongerLogComesFirst() {
    reportLoss("a", 10, 0);
    reportLoss("b", 11, 0);
    assertEquals(OptionalInt.of(1), rank("a", three, 0));
    assertEquals(OptionalInt.of(0), rank("b", three, 0));
    assertEquals(2, tracker.count("x", TERM, three, 0));
  }

  @Test
  void allVotersBreakTiesTheSameWay() {
    reportLoss("a", 10, 0);
    reportLoss("b", 10, 0);
    assertEquals(OptionalInt.of(0), rank("b", three, 0));
    assertEquals(OptionalInt.of(1), rank("a", three, 0));
  }

  @Test
  void electionPriorityBreaksTiesBetweenEqualLogs() {
    reportLoss("b", 10, 0);
    tracker.add(
        new LeaderSuspicion(
            new SuccessorRank("a", 1, false, 0), "x", TERM, new TermIndex(TERM, 10), false),
        0);
    assertEquals(OptionalInt.of(0), rank("a", three, 0));
    assertEquals(OptionalInt.of(1), rank("b", three, 0));
    reportLoss("b", 11, 0);
    assertEquals(OptionalInt.of(0), rank("b", three, 0), "b has the longer log");
  }

  @Test
  void readinessComesAfterTheLogAndThePriority() {
    var restarted = new SuccessorRank("b", 100, false, 2000);
    var older = new SuccessorRank("a", 100, false, 1000);
    assertEquals("a has been running longest", winner(older, restarted, 10));
    assertEquals("b has the longest log", winner(older, restarted, 11));
    assertEquals(
        "b has the best election priority",
        winner(older, new SuccessorRank("b", 1, true, 2000), 10));
    assertEquals(
        "b has applied its log", winner(new SuccessorRank("a", 100, true, 0), restarted, 10));
  }

  private String winner(SuccessorRank a, SuccessorRank b, long lastIndexOfB) {
    tracker.add(new LeaderSuspicion(a, "x", TERM, new TermIndex(TERM, 10), false), 0);
    tracker.add(new LeaderSuspicion(b, "x", TERM, new TermIndex(TERM, lastIndexOfB), false), 0);
    return (rank("a", three, 0).orElseThrow() == 0 ? "a " : "b ")
        + tracker.advantage("x", TERM, three);
  }

  @Test
  void voterOutsideTheMajorityHasNoRank() {
    Membership five = new FakeReplicator("a").voters("a", "b", "c", "d", "x").membership();
    reportLoss("b", 10, 0);
    reportLoss("c", 10, 0);
    reportLoss("d", 10, 0);
    assertEquals(OptionalInt.empty(), rank("a", five, 0));
    assertEquals(OptionalInt.of(0), rank("d", five, 0));
  }

  @Test
  void ignoresReportsFromNonVoters() {
    reportLoss("a", 10, 0);
    reportLoss("learner", 12, 0);
    assertEquals(OptionalInt.empty(), rank("a", three, 0));
  }

  @Test
  void ignoresExpiredReports() {
    reportLoss("a", 10, 0);
    reportLoss("b", 10, 400);
    assertEquals(OptionalInt.of(1), rank("a", three, 400));
    assertEquals(OptionalInt.empty(), rank("a", three, 501));
    assertFalse(tracker.contains("a", "x", TERM, 501_000_000));
    assertTrue(tracker.contains("b", "x", TERM, 501_000_000));
  }

  @Test
  void ignoresReportsAboutAnotherTermOrLeader() {
    reportLoss("a", 10, 0);
    tracker.add(
        new LeaderSuspicion(
            new SuccessorRank("b", 100, false, 0), "x", TERM + 1, new TermIndex(TERM, 10), false),
        0);
    assertEquals(OptionalInt.empty(), rank("a", three, 0));
    tracker.add(
        new LeaderSuspicion(
            new SuccessorRank("b", 100, false, 0), "y", TERM, new TermIndex(TERM, 10), false),
        0);
    assertEquals(OptionalInt.empty(), rank("a", three, 0));
  }

  @Test
  void duringAMembershipChangeBothMajoritiesAreNeeded() {
    Membership joint =
        new FakeReplicator("a").joint(Set.of("a", "b", "x"), Set.of("a", "c", "x")).membership();
    reportLoss("a", 10, 0);
    reportLoss("b", 10, 0);
    assertEquals(OptionalInt.empty(), rank("a", joint, 0));
    reportLoss("c", 10, 0);
    assertEquals(OptionalInt.of(2), rank("a", joint, 0));
  }
}
