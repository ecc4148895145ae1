package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.Result;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.ColdReads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.request.write.Proposer.Placed;
import io.quorate.server.transport.peer.FakeGroup;
import io.quorate.server.transport.rpc.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProposerTest {
  private static final Command PUT =
      new KvOperation.Put(Bytes.utf8("key"), Bytes.utf8("value"), Precondition.NONE, 0, false);

  /** What was committed: at once, where the node leads and is ready. */
  private final List<Entry> entries = new CopyOnWriteArrayList<>();

  private final AtomicLong nanoTime = new AtomicLong();
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c");

  private static final AppliedCommand APPLIED = new AppliedCommand(new Result.Done(), 1, false);

  private volatile int entryVersion = 1;
  private final Ticker ticker = new Ticker();
  private final Proposer proposer =
      new Proposer(
          group,
          new Proposer.Bounds(100, 1 << 20, 10, 1 << 16, 4),
          () -> entryVersion,
          () -> 0,
          System::currentTimeMillis,
          nanoTime::get,
          (commands, bytes) -> {},
          ticker,
          EarlyAckPolicy.none());

  @BeforeEach
  void commitAtOnce() {
    group.proposals =
        entry -> {
          if (!group.leadership().ready()) {
            return CompletableFuture.failedFuture(RequestException.unavailable("not ready"));
          }
          entries.add(entry);
          return CompletableFuture.completedFuture(
              new CommittedEntry(
                  new TermIndex(group.leadership().term(), entries.size()),
                  entry.commands().stream().map(each -> APPLIED).toList()));
        };
  }

  @AfterEach
  void close() {
    proposer.close();
    ticker.close();
  }

  @Test
  void whatArrivesWhileANodeTakesOverWaits() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<Placed> first = proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    CompletableFuture<Placed> second =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertThrows(
        java.util.concurrent.TimeoutException.class,
        () -> first.get(50, java.util.concurrent.TimeUnit.MILLISECONDS));
    group.leads(2);
    assertEquals(2, first.join().term());
    assertEquals(2, second.join().term());
  }

  /** A node of an older version would take the entry for damaged. */
  @Test
  void whatNotAllMembersCanReadIsRefused() {
    group.leads(1);
    entryVersion = Entry.DOCUMENTS - 1;
    CompletableFuture<Placed> refused =
        proposer.propose(
            new DocumentOperation.DropCollection("c"), Deadline.after(Duration.ofSeconds(30)));
    CompletableFuture<Placed> put = proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertEquals(1, put.join().term());
    RequestException refusal =
        assertInstanceOf(
            RequestException.class,
            assertThrows(CompletionException.class, refused::join).getCause());
    assertEquals(Outcome.NOT_APPLIED, refusal.error().getOutcome());
    entryVersion = Entry.DOCUMENTS;
    proposer
        .propose(new DocumentOperation.DropCollection("c"), Deadline.after(Duration.ofSeconds(30)))
        .join();
    assertEquals(Entry.DOCUMENTS, entries.getLast().version());
  }

  @Test
  void whoMustHoldWhatFollowsIsSettledFirst() {
    entryVersion = Entry.REPLICA_SETS;
    List<CompletableFuture<CommittedEntry>> submitted = new CopyOnWriteArrayList<>();
    List<Entry> seen = new CopyOnWriteArrayList<>();
    group.proposals =
        entry -> {
          seen.add(entry);
          submitted.add(new CompletableFuture<>());
          return submitted.getLast();
        };
    group.leads(1);
    var replicas = new ReplicaSet("a", Set.of("a"), 1, "async", 1, false);
    Deadline deadline = Deadline.after(Duration.ofSeconds(30));
    proposer.propose(
        Stream.of(PUT, new Command.SetReplicas(replicas), PUT, PUT)
            .map(each -> new Proposer.Item(ProposedCommand.of(each), 16, deadline, Runnable::run))
            .toList());
    Awaitility.await().until(() -> !seen.isEmpty());
    Awaitility.await().during(Duration.ofMillis(100)).until(() -> seen.size() == 1);
    submitted.getFirst().complete(committed(1));
    Awaitility.await().until(() -> seen.size() == 2);
    assertEquals(List.of(1, 3), seen.stream().map(entry -> entry.commands().size()).toList());
    submitted.getLast().complete(committed(3));
  }

  private static CommittedEntry committed(int commands) {
    return new CommittedEntry(new TermIndex(1, 1), Collections.nCopies(commands, APPLIED));
  }

  private static Proposer.Item put(Executor answering) {
    return put(answering, Deadline.after(Duration.ofSeconds(30)));
  }

  private static Proposer.Item put(Executor answering, Deadline deadline) {
    return new Proposer.Item(ProposedCommand.of(PUT), 64, deadline, answering);
  }

  @Test
  void whatComesTogetherSharesAnEntryAndWakesItsCallerOnce() {
    group.leads(2);
    BlockingQueue<Runnable> mine = new LinkedBlockingQueue<>();
    BlockingQueue<Runnable> others = new LinkedBlockingQueue<>();
    Executor me = mine::add;
    List<Proposer.Item> puts = List.of(put(me), put(others::add), put(me));
    proposer.propose(puts);
    Awaitility.await().until(() -> mine.size() + others.size() == 2);
    assertEquals(List.of(3), entries.stream().map(entry -> entry.commands().size()).toList());
    assertTrue(puts.stream().noneMatch(each -> each.future.isDone()));
    mine.remove().run();
    assertEquals(
        List.of(true, false, true), puts.stream().map(each -> each.future.isDone()).toList());
    others.remove().run();
    puts.forEach(each -> assertEquals(1, each.future.join().entryIndex()));
  }

  @Test
  void aBusyCallerIsToldOnceWhatWasNotCommittedInTime() {
    group.leads(2);
    group.proposals = entry -> new CompletableFuture<>();
    BlockingQueue<Runnable> busy = new LinkedBlockingQueue<>();
    Deadline soon = Deadline.after(Duration.ofMillis(300));
    Executor caller = busy::add;
    List<Proposer.Item> puts = List.of(put(caller, soon), put(caller, soon));
    proposer.propose(puts);
    Awaitility.await().until(() -> !busy.isEmpty());
    AtomicInteger ticks = new AtomicInteger();
    ticker.each(ticks::incrementAndGet);
    Awaitility.await().until(() -> ticks.get() >= 3);
    assertEquals(1, busy.size());
    busy.remove().run();
    puts.forEach(each -> assertEquals(Outcome.UNKNOWN, refusal(each.future).error().getOutcome()));
  }

  @Test
  void aCallerWhoseThreadHasEndedKeepsNoAnswerFromOthers() {
    group.leads(2);
    Executor ended =
        task -> {
          throw new RejectedExecutionException("ended");
        };
    List<Proposer.Item> puts = List.of(put(ended), put(Runnable::run));
    proposer.propose(puts);
    Awaitility.await().until(() -> puts.stream().allMatch(each -> each.future.isDone()));
  }

  @Test
  void otherNodesAndThisOneAreAnsweredWhileReadsWaitForAColdDisk() throws InterruptedException {
    group.leads(2);
    var reads = new ColdReads();
    Proposer.Item forwarded = put(Futures.eventLoop());
    proposer.propose(List.of(forwarded));
    forwarded.future.join();
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    assertTrue(reads.goOn());
  }

  @Test
  void whatComesAfterItHasClosedIsNotApplied() {
    group.leads(2);
    proposer.close();
    Proposer.Item put = put(Runnable::run);
    proposer.propose(List.of(put));
    assertEquals(Outcome.NOT_APPLIED, refusal(put.future).error().getOutcome());
  }

  @Test
  void anEntryIsOfTheVersionThatEveryMemberKnows() {
    group.leads(2);
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    entryVersion = Entry.VERSION;
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    assertEquals(List.of(1, Entry.VERSION), entries.stream().map(Entry::version).toList());
  }

  @Test
  void itEndsAtItsDeadlineAndIsNotSubmittedAfterwards() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<Placed> late = proposer.propose(PUT, Deadline.after(Duration.ofMillis(30)));
    RequestException failure = refusal(late);
    assertEquals(ErrorCode.TIMEOUT, failure.error().getCode());
    assertEquals(Outcome.NOT_APPLIED, failure.error().getOutcome());
    group.leads(2);
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    assertEquals(1, entries.stream().mapToInt(entry -> entry.commands().size()).sum());
  }

  @Test
  void oneThatTakesTooLongRefusesAllThatWaitAndAllThatComes() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    List<CompletableFuture<Placed>> writes = new ArrayList<>();
    for (int number = 0; number < 25; number++) { // three entries
      writes.add(proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))));
    }
    Awaitility.await().until(() -> proposer.queued() < 25); // the first one waits
    nanoTime.addAndGet(Proposer.TAKE_OVER.toNanos());
    for (CompletableFuture<Placed> write : writes) {
      assertEquals(ErrorCode.UNAVAILABLE, refusal(write).error().getCode());
    }
    CompletableFuture<Placed> next = proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertEquals(ErrorCode.UNAVAILABLE, refusal(next).error().getCode());
  }

  @Test
  void aLeaderThatIsNotReadyDoesNotStampTheTimeOfItsLastTerm() {
    group.leads(1);
    var _ = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1))).join();
    List<Entry> early = new CopyOnWriteArrayList<>();
    group.proposals =
        entry -> {
          early.add(entry);
          return CompletableFuture.failedFuture(RequestException.unavailable("not ready"));
        };
    group.become(new Leadership(Role.CANDIDATE, 2, "", false));
    var refused = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1)));
    assertThrows(CompletionException.class, refused::join);
    assertEquals(0, early.getFirst().timeMs(), "the last logged time");
  }

  @Test
  void whatWaitsWhenItClosesIsNotApplied() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<Placed> first = proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    Awaitility.await().until(() -> proposer.queued() == 0); // it is held
    CompletableFuture<Placed> second =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    proposer.close();
    assertEquals(Outcome.NOT_APPLIED, refusal(first).error().getOutcome());
    assertEquals(Outcome.NOT_APPLIED, refusal(second).error().getOutcome());
  }

  @Test
  void aNodeThatLosesBeforeItHasTakenOverRefuses() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<Placed> write = proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    group.follows("b", 3);
    assertEquals(Outcome.NOT_APPLIED, refusal(write).error().getOutcome());
    assertTrue(entries.isEmpty());
    assertFalse(group.leadership().leads());
  }

  private static RequestException refusal(CompletableFuture<Placed> write) {
    CompletionException failure = assertThrows(CompletionException.class, write::join);
    return assertInstanceOf(RequestException.class, failure.getCause());
  }

  @Test
  void deferredCommandsAreProposedAgainInSmallEntries() {
    group.proposals =
        entry -> {
          entries.add(entry);
          var results =
              new ArrayList<>(
                  Collections.nCopies(
                      entry.commands().size(),
                      new AppliedCommand(Result.Rejected.DEFERRED, 1, false)));
          results.set(0, APPLIED);
          return CompletableFuture.completedFuture(
              new CommittedEntry(new TermIndex(2, entries.size()), results));
        };
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    var placed =
        Stream.generate(() -> proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))))
            .limit(8)
            .toList();
    group.leads(2);
    placed.forEach(each -> assertEquals(APPLIED, each.join().applied()));
    assertEquals(
        List.of(8, 2, 2, 2, 2, 2, 2, 1),
        entries.stream().map(entry -> entry.commands().size()).toList());
  }
}
