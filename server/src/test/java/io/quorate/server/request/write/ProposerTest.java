package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.Results;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.TestOperations;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.ColdReads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.request.write.Proposer.ProposalResult;
import io.quorate.server.rpc.AsyncCalls;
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
      TestOperations.put(Bytes.utf8("key"), Bytes.utf8("value"), TestOperations.NONE, 0, false);

  /**
   * The log entries that the fake Raft group has committed. By default, a proposed entry commits
   * immediately if this node is the leader and is ready to serve.
   */
  private final List<Entry> entries = new CopyOnWriteArrayList<>();

  private final AtomicLong nanoTime = new AtomicLong();
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c");

  private static final AppliedCommand APPLIED = new AppliedCommand(Results.DONE, 1, false);

  private volatile int entryVersion = 1;
  private volatile long appliedTimeMs;
  private final Ticker ticker = new Ticker();
  private final Proposer proposer =
      TestProposers.start(group, ticker, () -> entryVersion, nanoTime::get, () -> appliedTimeMs);

  @BeforeEach
  void commitImmediately() {
    group.proposals =
        entry -> {
          if (!group.leadership().ready()) {
            return CompletableFuture.failedFuture(RequestException.unavailable("not ready"));
          }
          entries.add(entry);
          return CompletableFuture.completedFuture(
              new CommittedEntry(
                  new TermIndex(group.leadership().term(), entries.size()),
                  entry.commands().stream().map(element -> APPLIED).toList(),
                  0));
        };
  }

  @AfterEach
  void close() {
    proposer.close();
    ticker.close();
  }

  @Test
  void writesWaitUntilANewLeaderIsReady() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<ProposalResult> first =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    CompletableFuture<ProposalResult> second =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertThrows(
        java.util.concurrent.TimeoutException.class,
        () -> first.get(50, java.util.concurrent.TimeUnit.MILLISECONDS));
    group.becomeLeader(2);
    assertEquals(2, first.join().term());
    assertEquals(2, second.join().term());
  }

  /**
   * A member that runs an older Quorate release would treat a log entry with an unknown command as
   * corrupt.
   */
  @Test
  void rejectsACommandThatNotAllMembersSupport() {
    group.becomeLeader(1);
    entryVersion = PUT.minEntryVersion() - 1;
    CompletableFuture<ProposalResult> rejected =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertEquals(Outcome.NOT_APPLIED, rejection(rejected).error().getOutcome());
    entryVersion = PUT.minEntryVersion();
    // The batch with the old version may still be open. A change of the in-sync set never joins an
    // open batch, so it ends that one.
    var replicas = new ReplicaSet("a", Set.of("a"), 1, "async", 1, false);
    Deadline deadline = Deadline.after(Duration.ofSeconds(30));
    proposer.propose(new Command.SetReplicas(replicas), deadline).join();
    proposer.propose(PUT, deadline).join();
    assertEquals(List.of(1, 1), entries.stream().map(entry -> entry.commands().size()).toList());
  }

  @Test
  void commitsAnInSyncSetChangeBeforeOtherWrites() {
    List<CompletableFuture<CommittedEntry>> submitted = new CopyOnWriteArrayList<>();
    List<Entry> seen = new CopyOnWriteArrayList<>();
    group.proposals =
        entry -> {
          seen.add(entry);
          submitted.add(new CompletableFuture<>());
          return submitted.getLast();
        };
    group.becomeLeader(1);
    var replicas = new ReplicaSet("a", Set.of("a"), 1, "async", 1, false);
    Deadline deadline = Deadline.after(Duration.ofSeconds(30));
    proposer.propose(
        Stream.of(PUT, new Command.SetReplicas(replicas), PUT, PUT)
            .map(element ->
                new Proposer.Item(ProposedCommand.of(element), 16, deadline, Runnable::run))
            .toList());
    Awaitility.await().until(() -> !seen.isEmpty());
    Awaitility.await().during(Duration.ofMillis(100)).until(() -> seen.size() == 1);
    submitted.getFirst().complete(committed(1));
    Awaitility.await().until(() -> seen.size() == 2);
    assertEquals(List.of(1, 3), seen.stream().map(entry -> entry.commands().size()).toList());
    submitted.getLast().complete(committed(3));
  }

  @Test
  void aWriteThatWaitsForDiskSpaceIsRejectedOnceWhenTheLeaderChanges() {
    var attempts = new AtomicInteger();
    group.proposals =
        _ -> {
          attempts.incrementAndGet();
          return CompletableFuture.failedFuture(
              RequestException.notLeader("b:1", "not the leader"));
        };
    group.becomeLeader(1);
    var checks = new AtomicInteger();
    // The limiter's clock is stopped, so only the leader change can end the delay.
    var limiter =
        new LargeWriteLimiter(
            () -> -checks.incrementAndGet(), () -> group.leadership().isLeader(), () -> 0);
    var delete = Operation.newBuilder();
    delete.getDeleteRangeBuilder().setStart(Bytes.utf8("a").toByteString()).setComplete(true);
    delete.getDeleteRangeBuilder().setEnd(Bytes.utf8("b").toByteString());
    try (var full =
        TestProposers.start(group, ticker, () -> Entry.VERSION, () -> 0, () -> 1, limiter)) {
      var write =
          full.propose(
              new Command.ClientOperation(delete.build()), Deadline.after(Duration.ofHours(1)));
      int before = checks.get();
      Awaitility.await().until(() -> checks.get() > before + 1);
      assertEquals(0, attempts.get());

      group.becomeFollower("b", 2);

      Awaitility.await().until(write::isDone);
      assertEquals(Outcome.NOT_APPLIED, rejection(write).error().getOutcome());
      assertEquals(0, full.queued());
      assertEquals(1, attempts.get());
    }
  }

  @Test
  void aLingeringCommandWaitsForTheNextCommandOrItsTime() {
    group.becomeLeader(1);
    Proposer.Item first = put(Runnable::run);
    first.lingerUntil = Deadline.after(Duration.ofHours(1));
    proposer.propose(List.of(first));
    Awaitility.await().during(Duration.ofMillis(50)).until(entries::isEmpty);
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    assertEquals(1, first.future.join().entryIndex());

    Proposer.Item alone = put(Runnable::run);
    alone.lingerUntil = Deadline.after(Duration.ofMillis(5));
    proposer.propose(List.of(alone));
    alone.future.join();
    assertEquals(List.of(2, 1), entries.stream().map(entry -> entry.commands().size()).toList());
  }

  private static CommittedEntry committed(int commands) {
    return new CommittedEntry(new TermIndex(1, 1), Collections.nCopies(commands, APPLIED), 0);
  }

  private static Proposer.Item put(Executor replyExecutor) {
    return put(replyExecutor, Deadline.after(Duration.ofSeconds(30)));
  }

  private static Proposer.Item put(Executor replyExecutor, Deadline deadline) {
    return new Proposer.Item(ProposedCommand.of(PUT), 64, deadline, replyExecutor);
  }

  @Test
  void anEntryHoldsAtMostTheBatchSize() {
    group.becomeLeader(2);
    List<Proposer.Item> puts = Stream.generate(() -> put(Runnable::run)).limit(25).toList();
    proposer.propose(puts);
    Awaitility.await().until(() -> puts.stream().allMatch(item -> item.future.isDone()));
    List<Integer> sizes = entries.stream().map(entry -> entry.commands().size()).toList();
    assertEquals(25, sizes.stream().mapToInt(Integer::intValue).sum());
    assertTrue(sizes.stream().allMatch(size -> size <= 10), sizes::toString);
  }

  @Test
  void batchedCommandsShareAnEntryAndOneCallbackPerExecutor() {
    group.becomeLeader(2);
    BlockingQueue<Runnable> callerTasks = new LinkedBlockingQueue<>();
    BlockingQueue<Runnable> otherTasks = new LinkedBlockingQueue<>();
    Executor callerExecutor = callerTasks::add;
    List<Proposer.Item> puts =
        List.of(put(callerExecutor), put(otherTasks::add), put(callerExecutor));
    proposer.propose(puts);
    Awaitility.await().until(() -> callerTasks.size() + otherTasks.size() == 2);
    assertEquals(List.of(3), entries.stream().map(entry -> entry.commands().size()).toList());
    assertTrue(puts.stream().noneMatch(element -> element.future.isDone()));
    callerTasks.remove().run();
    assertEquals(
        List.of(true, false, true), puts.stream().map(element -> element.future.isDone()).toList());
    otherTasks.remove().run();
    puts.forEach(element -> assertEquals(1, element.future.join().entryIndex()));
  }

  @Test
  void notifiesABusyCallerOfATimeoutOnlyOnce() {
    group.becomeLeader(2);
    group.proposals = entry -> new CompletableFuture<>();
    BlockingQueue<Runnable> busy = new LinkedBlockingQueue<>();
    Deadline soon = Deadline.after(Duration.ofMillis(300));
    Executor caller = busy::add;
    List<Proposer.Item> puts = List.of(put(caller, soon), put(caller, soon));
    proposer.propose(puts);
    Awaitility.await().until(() -> !busy.isEmpty());
    AtomicInteger ticks = new AtomicInteger();
    ticker.newTask(ticks::incrementAndGet).every(Duration.ofMillis(10));
    Awaitility.await().until(() -> ticks.get() >= 3);
    assertEquals(1, busy.size());
    busy.remove().run();
    puts.forEach(
        element -> assertEquals(Outcome.UNKNOWN, rejection(element.future).error().getOutcome()));
  }

  @Test
  void aShutDownExecutorDoesNotBlockOtherReplies() {
    group.becomeLeader(2);
    Executor shutDown =
        task -> {
          throw new RejectedExecutionException("ended");
        };
    List<Proposer.Item> puts = List.of(put(shutDown), put(Runnable::run));
    proposer.propose(puts);
    Awaitility.await().until(() -> puts.stream().allMatch(element -> element.future.isDone()));
  }

  @Test
  void completesForwardedAndLocalWritesWhileReadsWaitForTheDisk() throws InterruptedException {
    group.becomeLeader(2);
    try (var reads = new ColdReads()) {
      Proposer.Item forwarded = put(AsyncCalls.eventLoop());
      proposer.propose(List.of(forwarded));
      forwarded.future.join();
      proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
      assertTrue(reads.areStillBlocking());
    }
  }

  @Test
  void rejectsCommandsAfterClose() {
    group.becomeLeader(2);
    proposer.close();
    Proposer.Item put = put(Runnable::run);
    proposer.propose(List.of(put));
    assertEquals(Outcome.NOT_APPLIED, rejection(put.future).error().getOutcome());
  }

  @Test
  void neverSubmitsACommandThatHasTimedOut() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<ProposalResult> late =
        proposer.propose(PUT, Deadline.after(Duration.ofMillis(30)));
    RequestException failure = rejection(late);
    assertEquals(ErrorCode.TIMEOUT, failure.error().getCode());
    assertEquals(Outcome.NOT_APPLIED, failure.error().getOutcome());
    group.becomeLeader(2);
    proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))).join();
    assertEquals(1, entries.stream().mapToInt(entry -> entry.commands().size()).sum());
  }

  @Test
  void rejectsAllWritesIfTheLeaderIsNotReadyInTime() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();
    // Propose enough writes to fill three log entries, so that some stay in the queue.
    for (int number = 0; number < 25; number++) {
      writes.add(proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))));
    }
    Awaitility.await()
        .until(() ->
            nanoTime.addAndGet(Proposer.LEADER_READY_TIMEOUT.toNanos()) > 0
                && writes.getFirst().isDone());
    for (CompletableFuture<ProposalResult> write : writes) {
      assertEquals(ErrorCode.UNAVAILABLE, rejection(write).error().getCode());
    }
    CompletableFuture<ProposalResult> next =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    assertEquals(ErrorCode.UNAVAILABLE, rejection(next).error().getCode());
  }

  @Test
  void aLeaderThatIsNotReadyDoesNotStampTheTimeOfItsLastTerm() {
    group.becomeLeader(1);
    var _ = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1))).join();
    List<Entry> early = new CopyOnWriteArrayList<>();
    group.proposals =
        entry -> {
          early.add(entry);
          return CompletableFuture.failedFuture(RequestException.unavailable("not ready"));
        };
    appliedTimeMs = 1000;
    group.become(new Leadership(Role.CANDIDATE, 2, "", false));
    var rejected = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1)));
    assertThrows(CompletionException.class, rejected::join);
    assertEquals(1000, early.getFirst().timeMs(), "the last logged time");
  }

  /**
   * A lease that starts at an outdated time expires early, as soon as the next entry is applied.
   */
  @Test
  void aLeaderThatRecoversWithinItsTermStampsTheCurrentTime() {
    appliedTimeMs = 1000;
    group.becomeLeader(1);
    var _ = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1))).join();
    Awaitility.await().until(() -> proposer.clusterTimeMs() > appliedTimeMs);
    long requestedMs = proposer.clusterTimeMs();

    var _ = proposeJustBeforeTheLeaderIsReady().join();
    long stampedMs = entries.getLast().timeMs();
    assertTrue(stampedMs >= requestedMs, stampedMs + " is before " + requestedMs);
  }

  @Test
  void theFirstEntryOfAClusterIsNotStampedBeforeTheClockStarts() {
    var write = proposeJustBeforeTheLeaderIsReady();
    assertEquals(Outcome.NOT_APPLIED, rejection(write).error().getOutcome());
  }

  /** Proposes a put on a leader that becomes ready between stamping and submitting the entry. */
  private CompletableFuture<ProposalResult> proposeJustBeforeTheLeaderIsReady() {
    var commit = group.proposals;
    group.proposals =
        entry -> {
          group.becomeLeader(1);
          return commit.apply(entry);
        };
    group.become(new Leadership(Role.LEADER, 1, "a", false));
    var write = proposer.propose(PUT, Deadline.after(Duration.ofMinutes(1)));
    Awaitility.await()
        .until(() -> {
          nanoTime.addAndGet(Proposer.LEADER_READY_TIMEOUT.toNanos());
          return write.isDone();
        });
    return write;
  }

  @Test
  void closeRejectsWaitingCommands() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<ProposalResult> first =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    CompletableFuture<ProposalResult> second =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    proposer.close();
    assertEquals(Outcome.NOT_APPLIED, rejection(first).error().getOutcome());
    assertEquals(Outcome.NOT_APPLIED, rejection(second).error().getOutcome());
  }

  @Test
  void rejectsWritesIfLeadershipIsLostBeforeBecomingReady() {
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    CompletableFuture<ProposalResult> write =
        proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30)));
    group.becomeFollower("b", 3);
    assertEquals(Outcome.NOT_APPLIED, rejection(write).error().getOutcome());
    assertTrue(entries.isEmpty());
    assertFalse(group.leadership().isLeader());
  }

  private static RequestException rejection(CompletableFuture<ProposalResult> write) {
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
                      entry.commands().size(), new AppliedCommand(Results.DEFERRED, 1, false)));
          results.set(0, APPLIED);
          return CompletableFuture.completedFuture(
              new CommittedEntry(new TermIndex(2, entries.size()), results, 0));
        };
    group.become(new Leadership(Role.LEADER, 2, "a", false));
    var placed =
        Stream.generate(() -> proposer.propose(PUT, Deadline.after(Duration.ofSeconds(30))))
            .limit(8)
            .toList();
    group.becomeLeader(2);
    placed.forEach(element -> assertEquals(APPLIED, element.join().applied()));
    assertEquals(
        List.of(8, 2, 2, 2, 2, 2, 2, 1),
        entries.stream().map(entry -> entry.commands().size()).toList());
  }
}
