package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.OperationResult.KindCase;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.TestOperations;
import io.quorate.server.TestResults;
import io.quorate.server.api.RequestException;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a single node whose state machine can no longer apply entries, for example because its disk
 * is full.
 */
@Tag("integration")
class FailedApplyTest {
  private static final Entry ENTRY =
      new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));

  private static final ClientOperation PUT =
      TestOperations.put(Bytes.utf8("key"), Bytes.utf8("value"));

  @AutoClose private final StandaloneRaftHost host;
  private final LocalState state;
  private final RatisGroup replicator;
  private final List<Engine> opened = new CopyOnWriteArrayList<>();

  FailedApplyTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory, "a", Duration.ofMillis(100));
    state = host.state;
    replicator =
        host.create(
            host.voters("a"),
            () -> {
              opened.add(host.openState());
              return opened.getLast();
            });
  }

  @BeforeEach
  void awaitLeadership() throws Exception {
    var ready = new CountDownLatch(1);
    replicator.onLeadershipChange(() -> {
      if (replicator.leadership().ready()) {
        ready.countDown();
      }
    });
    replicator.start();
    assertTrue(ready.await(30, TimeUnit.SECONDS));
    // Ratis reports a leader as ready before the leader's first entry has been stored.
    state.awaitApplied(0).get(30, TimeUnit.SECONDS);
  }

  @Test
  void rejectsProposalsUntilTheDivisionRestarts() throws Exception {
    RaftMemberLifecycle division = replicator.division();
    // The first entry reads the store, to look for the parts of an interrupted large operation.
    store(ProposedCommand.of(new Command.Noop()));
    opened.getLast().close();
    // The proposal succeeds even though the store is closed, because it completes before its result
    // is written to the store.
    replicator.propose(ENTRY).get(10, TimeUnit.SECONDS);
    awaitFailure(division);
    assertEquals(Optional.of("an entry could not be applied"), division.failureReason());
    var rejection =
        assertThrows(
            ExecutionException.class, () -> replicator.propose(ENTRY).get(10, TimeUnit.SECONDS));
    var reported = assertInstanceOf(RequestException.class, rejection.getCause());
    assertEquals(Outcome.NOT_APPLIED, reported.error().getOutcome(), reported::toString);

    division.stop();
    division.start();
    assertEquals(Optional.empty(), division.failureReason());
  }

  /**
   * A committed write is reported to the client as applied even if this node fails to write it to
   * the state machine. This is correct because the entry is in the log, so every node will compute
   * the same result, including this node after a restart.
   */
  @Test
  void reportsAWriteThatCannotBeStoredAsApplied() throws Exception {
    store(ProposedCommand.of(PUT));
    // Close the store so that writing to it fails. The next command can still compute its result,
    // because it reads nothing from the store.
    opened.getLast().close();
    var configure = new Command.Configure(0, 0, 0, 12_345, 0, 0);
    TestResults.assertKind(KindCase.EMPTY, propose(ProposedCommand.of(configure)).result());
    restartAfterFailure();
    assertEquals(Optional.of(12_345L), state.query(engine -> engine.settings().sessionTtlMs()));
  }

  @Test
  void reportsAWriteThatCannotBeEvaluatedAsAppliedOnRetry() throws Exception {
    store(ProposedCommand.of(TestOperations.openSession("client", 1)));
    opened.getLast().close();
    var put = new ProposedCommand(1, 1, 0, PUT);
    var failure = assertThrows(ExecutionException.class, () -> propose(put));
    var reported = assertInstanceOf(RequestException.class, failure.getCause());
    assertEquals(Outcome.UNKNOWN, reported.error().getOutcome(), reported::toString);
    restartAfterFailure();
    assertTrue(propose(put).duplicate());
  }

  private void restartAfterFailure() throws IOException {
    RaftMemberLifecycle division = replicator.division();
    awaitFailure(division);
    division.stop();
    division.start();
    Awaitility.await().until(() -> replicator.leadership().ready());
  }

  private void store(ProposedCommand command) throws Exception {
    state.awaitApplied(propose(command).index()).get(10, TimeUnit.SECONDS);
  }

  private AppliedCommand propose(ProposedCommand command) throws Exception {
    var entry = new Entry(0, 0, List.of(command));
    return replicator.propose(entry).get(10, TimeUnit.SECONDS).results().getFirst();
  }

  private static void awaitFailure(RaftMemberLifecycle division) {
    poll("the division fails").until(() -> division.failureReason().isPresent());
  }

  @Test
  void stopsEvenIfApplyFailsDuringTheStop() throws Exception {
    RaftMemberLifecycle division = replicator.division();
    var applying = new CountDownLatch(1);
    var resume = new CountDownLatch(1);
    long last = replicator.propose(ENTRY).get(10, TimeUnit.SECONDS).position().index();
    state.awaitApplied(last).get(10, TimeUnit.SECONDS);
    long next = last + 1;
    // This callback runs on the thread that applies log entries, and blocks that thread.
    var blocked =
        state
            .awaitApplied(next)
            .thenRun(() -> {
              applying.countDown();
              awaitUninterruptibly(resume);
            });
    var _ = replicator.propose(ENTRY);
    assertTrue(applying.await(10, TimeUnit.SECONDS));
    var _ = replicator.propose(ENTRY);
    var log = Objects.requireNonNull(replicator.division().current()).getRaftLog();
    poll("the last entry is committed").until(() -> log.getLastCommittedIndex() > next);

    var stopped = CompletableFuture.runAsync(() -> stop(division));
    poll("the stop waits for the apply thread")
        .until(
            () -> hasThreadIn("org.apache.ratis.server.impl.StateMachineUpdater", "stopAndJoin"));
    opened.getLast().close();
    resume.countDown();

    blocked.get(10, TimeUnit.SECONDS);
    stopped.get(20, TimeUnit.SECONDS);
    assertTrue(division.isStopped());
    division.start();
    Awaitility.await().until(() -> replicator.leadership().ready());
  }

  /** Waits without treating the injected failure of the apply thread as a failure of the test. */
  private static ConditionFactory poll(String condition) {
    return Awaitility.await(condition)
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(60));
  }

  private static void stop(RaftMemberLifecycle division) {
    try {
      division.stop();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean hasThreadIn(String className, String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame ->
            frame.getClassName().equals(className) && frame.getMethodName().equals(method));
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
