package io.quorate.server.replication.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.DigestAt;
import io.quorate.proto.internal.v1.Progress;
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
 * Members a, b, c, …, of which a leads. They apply the same entries unless a test plants others.
 */
class ConsistencyCheckerTest {
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  @TempDir private Path folder;
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000); // it wraps
  private final List<Member> members = new ArrayList<>();
  private long index;

  private final class Member {
    final FakeReplicator replicator;
    final LocalState state = new LocalState(Runnable::run);
    Engine engine;
    final ConsistencyChecker watch;
    boolean succeeded = true; // another one takes over from it

    Member(String name, String... all) {
      replicator = new FakeReplicator(name).voters(all);
      engine = Engine.open(folder.resolve(name), StoreOptions.SMALL);
      state.opened(engine);
      watch =
          new ConsistencyChecker(
              replicator,
              state,
              ConsistencyCheckerTest.this::logMark,
              this::giveUp,
              INTERVAL,
              nanos::get);
    }

    /** As a resync does. */
    void copyFrom(Member other) throws IOException {
      state.closed();
      engine.close();
      Path own = folder.resolve("copy");
      new StateDirectory(own).install(other.engine.checkpoint(folder.resolve("checkpoint")));
      engine = Engine.open(own, StoreOptions.SMALL);
      state.opened(engine);
    }

    void apply(Command command) {
      engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    }

    private boolean giveUp(String why) {
      if (replicator.leadership().leads()) {
        if (!succeeded) {
          return false;
        }
        replicator.follow("b", 6);
      }
      state.halt(why);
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

  private CompletableFuture<?> logMark() {
    index++;
    members.forEach(member -> member.apply(new Command.DigestMark()));
    return CompletableFuture.completedFuture(null);
  }

  private void put(String value) {
    index++;
    members.forEach(member -> member.apply(put("key", value)));
  }

  /** One member applies an entry in another way than the others. */
  private void putOtherwise(Member wrong) {
    index++;
    members.forEach(member -> member.apply(put("key", member == wrong ? "wrong" : "right")));
  }

  private static Command put(String key, String value) {
    return new KvOperation.Put(Bytes.utf8(key), Bytes.utf8(value));
  }

  /** A minute passes, all news arrives, and everybody looks. */
  private void pass() throws InterruptedException {
    nanos.addAndGet(INTERVAL.toNanos());
    Member leader = members.getFirst();
    leader.watch.look();
    for (Member member : members) {
      member.watch.mark().ifPresent(mark -> leader.watch.told(news(member, mark)));
    }
    leader.watch.look();
    for (Member member : members.subList(1, members.size())) {
      member.watch.heard(leader.watch.word());
      member.watch.look();
    }
  }

  private static Progress news(Member member, DigestAt mark) {
    return Progress.newBuilder().setNodeId(member.replicator.self()).setMark(mark).build();
  }

  private List<String> halted() {
    return members.stream()
        .filter(member -> member.state.haltedBecause() != null)
        .map(member -> member.replicator.self())
        .toList();
  }

  @AfterEach
  void close() {
    members.forEach(member -> member.engine.close());
  }

  @Test
  void itMarksWhileSomethingChangesAndNeverWhileIdle() throws InterruptedException {
    start("a", "b", "c");
    put("1");
    members.getFirst().watch.look();
    assertEquals(1, index, "the interval has not passed");
    pass();
    assertEquals(2, index);
    pass();
    pass();
    assertEquals(2, index, "nothing has changed since");
    put("2");
    pass();
    assertEquals(4, index);
    assertEquals(List.of(), halted());
    assertTrue(members.stream().allMatch(member -> member.watch.dispute().isEmpty()));
  }

  @Test
  void whoDiffersFromMostHalts() throws InterruptedException {
    start("a", "b", "c");
    putOtherwise(members.get(2));
    pass();
    assertEquals(List.of("c"), halted());
    String why = members.get(2).state.haltedBecause();
    assertTrue(why != null && why.contains("log index 2"), why);
  }

  @Test
  void aLeaderThatDiffersHandsOverAndHalts() throws InterruptedException {
    start("a", "b", "c");
    putOtherwise(members.getFirst());
    pass();
    assertFalse(members.getFirst().replicator.leadership().leads());
    assertEquals(List.of("a"), halted());
  }

  @Test
  void aPrimaryThatNobodyReplacesServesOnAndSaysSo() throws InterruptedException {
    start("a", "b", "c");
    members.getFirst().succeeded = false;
    putOtherwise(members.getFirst());
    pass();
    assertEquals(List.of(), halted());
    for (Member member : members) {
      assertTrue(member.watch.dispute().orElse("").contains("the data of a, which leads"));
    }
  }

  /** Most members have the same, but without the one that differs no voter could be elected. */
  @Test
  void aVoterThatIsNeededServesOn() throws InterruptedException {
    start("a", "b", "c");
    members.forEach(
        member ->
            member.replicator.members(
                List.of(FakeReplicator.peer("a"), FakeReplicator.peer("b")),
                List.of(FakeReplicator.peer("c"))));
    putOtherwise(members.get(1));
    pass();
    assertEquals(List.of(), halted());
    assertTrue(members.get(1).watch.dispute().orElse("").contains("a, c | b"));
  }

  @Test
  void ofTwoNobodyHaltsAndBothSaySo() throws InterruptedException {
    start("a", "b");
    putOtherwise(members.get(1));
    pass();
    assertEquals(List.of(), halted());
    for (Member member : members) {
      assertTrue(member.watch.dispute().orElse("").contains("a | b"));
    }
  }

  @Test
  void aDisputeEndsOnceAllHaveTheSameAndNotBefore() throws Exception {
    start("a", "b");
    putOtherwise(members.get(1));
    pass();
    put("later");
    nanos.addAndGet(INTERVAL.toNanos());
    Member leader = members.getFirst();
    leader.watch.look();
    assertEquals(4, index, "another mark, of which the other has told nothing yet");
    assertTrue(leader.watch.dispute().orElse("").contains("a | b"));
    members.get(1).copyFrom(leader);
    pass();
    for (Member member : members) {
      assertEquals(Optional.empty(), member.watch.dispute());
    }
    putOtherwise(members.get(1));
    pass();
    assertTrue(leader.watch.dispute().isPresent(), "it is compared again");
  }

  @Test
  void aScrubIsRepeatedOnceWhatItFoundMayBeHealed() throws InterruptedException {
    start("a", "b");
    ConsistencyChecker leader = members.getFirst().watch;
    leader.scrubbed("a | b", false);
    pass();
    assertEquals(Optional.of("a | b"), leader.dispute());
    assertFalse(leader.isScrubOutdated());
    leader.told(Progress.newBuilder().setNodeId("b").setSyncing(true).build());
    assertTrue(leader.isScrubOutdated());
    leader.scrubs(true);
    leader.scrubbed("", false);
    assertFalse(leader.isScrubOutdated());
    pass();
    assertEquals(Optional.empty(), leader.dispute());
  }

  @Test
  void twoOfFiveThatAreSilentCountAgainstAMajority() throws InterruptedException {
    start("a", "b", "c", "d", "e");
    putOtherwise(members.get(2));
    members.subList(3, 5).forEach(member -> member.state.closed());
    pass();
    assertNull(members.get(2).state.haltedBecause(), "two of five are no majority");
    assertTrue(members.get(2).watch.dispute().orElse("").contains("a, b | c"));
  }
}
