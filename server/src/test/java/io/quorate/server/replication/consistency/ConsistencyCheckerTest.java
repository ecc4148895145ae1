package io.quorate.server.replication.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.DigestAt;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.TestOperations;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a group of members a, b, c and so on, with a as the leader. All members apply the same
 * entries unless a test injects a difference.
 */
class ConsistencyCheckerTest {
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  @TempDir private Path directory;
  // The fake clock starts just below Long.MAX_VALUE, so that the tests cover overflow.
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final List<Member> members = new ArrayList<>();
  private long index;

  private final class Member {
    final FakeReplicator replicator;
    final LocalState state = new LocalState(Runnable::run);
    Engine engine;
    final ConsistencyChecker checker;
    // Tests clear this flag to simulate that no other member can take over leadership.
    boolean hasSuccessor = true;

    Member(String name, String... all) {
      replicator = new FakeReplicator(name).voters(all);
      engine = Engine.open(directory.resolve(name), StoreOptions.SMALL);
      state.onOpened(engine);
      checker =
          new ConsistencyChecker(
              replicator,
              state,
              ConsistencyCheckerTest.this::proposeMark,
              this::halt,
              INTERVAL,
              nanos::get);
    }

    /** Replaces this member's state with a copy of another member's, as a resync does. */
    void copyFrom(Member other) throws IOException {
      state.onClosed();
      engine.close();
      Path stateDirectory = directory.resolve("copy");
      new StateDirectory(stateDirectory)
          .install(other.engine.checkpoint(directory.resolve("snapshot")));
      engine = Engine.open(stateDirectory, StoreOptions.SMALL);
      state.onOpened(engine);
    }

    void apply(Command command) {
      engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    }

    private boolean halt(String reason) {
      if (replicator.leadership().isLeader()) {
        if (!hasSuccessor) {
          return false;
        }
        replicator.follow("b", 6);
      }
      state.halt(reason);
      return true;
    }
  }

  private void start(String... names) {
    for (String name : names) {
      members.add(new Member(name, names));
    }
    members.forEach(member -> member.replicator.follow("a", 5));
    members.getFirst().replicator.lead(5);
  }

  private CompletableFuture<?> proposeMark() {
    index++;
    members.forEach(member -> member.apply(new Command.DigestMark()));
    return CompletableFuture.completedFuture(null);
  }

  private void put(String value) {
    index++;
    members.forEach(member -> member.apply(put("key", value)));
  }

  /**
   * Applies a put on all members, but stores a different value on the member {@code wrong} so that
   * its data diverges.
   */
  private void putDivergentValue(Member wrong) {
    index++;
    members.forEach(member -> member.apply(put("key", member == wrong ? "wrong" : "right")));
  }

  private static Command put(String key, String value) {
    return TestOperations.put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /**
   * Advances the clock by one interval, delivers all reports and results, and polls every member.
   */
  private void runRound() throws InterruptedException {
    nanos.addAndGet(INTERVAL.toNanos());
    Member leader = members.getFirst();
    leader.checker.poll();
    for (Member member : members) {
      member
          .checker
          .mark()
          .ifPresent(mark -> leader.checker.onProgress(progressReport(member, mark)));
    }
    leader.checker.poll();
    for (Member member : members.subList(1, members.size())) {
      member.checker.onLeaderResult(leader.checker.result());
      member.checker.poll();
    }
  }

  private static Progress progressReport(Member member, DigestAt mark) {
    return Progress.newBuilder().setNodeId(member.replicator.self()).setMark(mark).build();
  }

  private List<String> halted() {
    return members.stream()
        .filter(member -> member.state.haltReason() != null)
        .map(member -> member.replicator.self())
        .toList();
  }

  @AfterEach
  void close() {
    members.forEach(member -> member.engine.close());
  }

  @Test
  void proposesMarksOnlyWhileTheDataChanges() throws InterruptedException {
    start("a", "b", "c");
    put("1");
    members.getFirst().checker.poll();
    assertEquals(1, index, "the interval has not passed");
    runRound();
    assertEquals(2, index);
    runRound();
    runRound();
    assertEquals(2, index, "nothing has changed since");
    put("2");
    runRound();
    assertEquals(4, index);
    assertEquals(List.of(), halted());
    assertTrue(members.stream().allMatch(member -> member.checker.dispute().isEmpty()));
  }

  @Test
  void aMemberThatDiffersFromTheMajorityHalts() throws InterruptedException {
    start("a", "b", "c");
    putDivergentValue(members.get(2));
    runRound();
    assertEquals(List.of("c"), halted());
    String reason = members.get(2).state.haltReason();
    assertTrue(reason != null && reason.contains("log index 2"), reason);
  }

  @Test
  void aLeaderThatDiffersTransfersLeadershipAndHalts() throws InterruptedException {
    start("a", "b", "c");
    putDivergentValue(members.getFirst());
    runRound();
    assertFalse(members.getFirst().replicator.leadership().isLeader());
    assertEquals(List.of("a"), halted());
  }

  @Test
  void aPrimaryWithoutASuccessorKeepsServingAndReportsTheMismatch() throws InterruptedException {
    start("a", "b", "c");
    members.getFirst().hasSuccessor = false;
    putDivergentValue(members.getFirst());
    runRound();
    assertEquals(List.of(), halted());
    for (Member member : members) {
      assertTrue(member.checker.dispute().orElse("").contains("the data of the leader a"));
    }
  }

  /**
   * A voter with wrong data must not halt if the remaining voters could not elect a leader without
   * it.
   */
  @Test
  void aVoterNeededForQuorumKeepsServing() throws InterruptedException {
    start("a", "b", "c");
    members.forEach(member ->
        member.replicator.members(
            List.of(FakeReplicator.peer("a"), FakeReplicator.peer("b")),
            List.of(FakeReplicator.peer("c"))));
    putDivergentValue(members.get(1));
    runRound();
    assertEquals(List.of(), halted());
    assertTrue(members.get(1).checker.dispute().orElse("").contains("a, c | b"));
  }

  @Test
  void withTwoMembersNeitherHaltsAndBothReportTheMismatch() throws InterruptedException {
    start("a", "b");
    putDivergentValue(members.get(1));
    runRound();
    assertEquals(List.of(), halted());
    for (Member member : members) {
      assertTrue(member.checker.dispute().orElse("").contains("a | b"));
    }
  }

  @Test
  void aMismatchIsClearedOnlyOnceAllDigestsAgree() throws Exception {
    start("a", "b");
    putDivergentValue(members.get(1));
    runRound();
    put("later");
    nanos.addAndGet(INTERVAL.toNanos());
    Member leader = members.getFirst();
    leader.checker.poll();
    assertEquals(4, index, "a new mark, for which b has not reported a digest yet");
    assertTrue(leader.checker.dispute().orElse("").contains("a | b"));
    members.get(1).copyFrom(leader);
    runRound();
    for (Member member : members) {
      assertEquals(Optional.empty(), member.checker.dispute());
    }
    putDivergentValue(members.get(1));
    runRound();
    assertTrue(leader.checker.dispute().isPresent(), "the resynced member is compared again");
  }

  @Test
  void aScrubIsRepeatedAfterAResync() throws InterruptedException {
    start("a", "b");
    ConsistencyChecker leader = members.getFirst().checker;
    leader.onScrubResult("a | b", false);
    runRound();
    assertEquals(Optional.of("a | b"), leader.dispute());
    assertFalse(leader.isScrubOutdated());
    leader.onProgress(Progress.newBuilder().setNodeId("b").setSyncing(true).build());
    assertTrue(leader.isScrubOutdated());
    leader.onScrub(true);
    leader.onScrubResult("", false);
    assertFalse(leader.isScrubOutdated());
    runRound();
    assertEquals(Optional.empty(), leader.dispute());
  }

  @Test
  void unresponsiveMembersDoNotCountTowardAMajority() throws InterruptedException {
    start("a", "b", "c", "d", "e");
    putDivergentValue(members.get(2));
    members.subList(3, 5).forEach(member -> member.state.onClosed());
    runRound();
    assertNull(members.get(2).state.haltReason(), "two of five are not a majority");
    assertTrue(members.get(2).checker.dispute().orElse("").contains("a, b | c"));
  }
}
