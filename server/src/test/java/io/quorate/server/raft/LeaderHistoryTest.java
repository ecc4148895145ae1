package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node in a three-node cluster records past leaders and elections. The tests use a
 * manual clock.
 */
class LeaderHistoryTest {
  private static final long MS = 1_000_000;
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c");
  private long nanos = 1000 * MS;
  private Duration sinceContact = Duration.ofMillis(30);
  private long uncommitted = 3;
  private final LeaderHistory history =
      new LeaderHistory("a", () -> Optional.of(sinceContact), () -> uncommitted, () -> nanos);

  private void lead(long term) {
    raft.become(new Leadership(Role.LEADER, term, "a", false));
    history.onLeaderChanged("a", term);
    raft.lead(term);
    history.ready();
    history.poll(raft);
  }

  @Test
  void recordsElectionTimestampsAndInheritedEntries() {
    follow("b", 5);
    history.poll(raft);
    nanos += 300 * MS;
    raft.become(new Leadership(Role.CANDIDATE, 6, "", false));
    history.poll(raft);
    nanos += 20 * MS;
    lead(6);
    LeaderHistory.WonElection won = history.last();
    assertEquals(new LeaderTerm(5, "b"), won.before());
    assertEquals(970 * MS, won.lastContactNanos());
    assertEquals(1300 * MS, won.candidateSinceNanos());
    assertEquals(1320 * MS, won.electedNanos());
    assertEquals(3, won.inheritedEntries());
  }

  @Test
  void aNodeThatRegainsLeadershipIsNotItsOwnPredecessor() {
    lead(5);
    raft.follow("b", 6);
    history.onLeaderChanged("b", 6);
    // Ratis has already made this node the leader but has not reported the election yet.
    raft.become(new Leadership(Role.LEADER, 7, "a", false));
    history.poll(raft);
    history.onLeaderChanged("a", 7);
    assertEquals(new LeaderTerm(6, "b"), history.last().before());
    assertEquals(new LeaderTerm(6, "b"), history.before(7));
  }

  @Test
  void ignoresASampleThatPairsTheOldLeaderWithTheNewTerm() {
    follow("b", 5);
    // Ratis raises the term before it clears the leader, so the old leader can briefly appear with
    // the new term.
    raft.follow("b", 6);
    history.poll(raft);
    assertEquals(new LeaderTerm(5, "b"), history.before(9));
    history.onLeaderReported(new LeaderTerm(7, "c"));
    assertEquals(new LeaderTerm(7, "c"), history.before(9));
  }

  private void follow(String leader, long term) {
    raft.follow(leader, term);
    history.onLeaderChanged(leader, term);
  }

  @Test
  void recordsAShortLivedLeader() {
    history.onLeaderChanged("b", 5);
    history.onLeaderChanged("c", 7);
    raft.follow("c", 7);
    history.poll(raft);
    lead(9);
    assertEquals(List.of(new LeaderTerm(7, "c")), history.between(5, 9));
    assertEquals(List.of(), history.between(8, 9));
    assertEquals(LeaderTerm.UNKNOWN, history.before(5));
  }

  @Test
  void recordsWhenLeadershipEnded() {
    lead(5);
    history.poll(raft);
    assertEquals(0, history.endNanos(5));
    nanos += 10 * MS;
    raft.follow("b", 6);
    history.poll(raft);
    nanos += 10 * MS;
    history.poll(raft);
    assertEquals(1010 * MS, history.endNanos(5));
    lead(7);
    assertEquals(0, history.endNanos(7));
    assertEquals(1010 * MS, history.endNanos(5));
  }

  @Test
  void stallWindowStartsNoEarlierThanTheElection() {
    nanos += 5000 * MS;
    lead(5);
    history.poll(raft);
    nanos += 100 * MS;
    raft.follow("b", 6);
    history.poll(raft);
    assertEquals(6000 * MS, history.stallWindowStartNanos(5, Duration.ofSeconds(4)));
    assertEquals(6090 * MS, history.stallWindowStartNanos(5, Duration.ofMillis(10)));
  }
}
