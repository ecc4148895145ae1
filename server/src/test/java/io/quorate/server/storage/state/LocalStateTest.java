package io.quorate.server.storage.state;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class LocalStateTest {
  private final LocalState state = new LocalState(Runnable::run);

  @TempDir private Path directory;

  @Test
  void isUnavailableBeforeAnEngineIsOpen() {
    assertEquals(Optional.empty(), state.query(Engine::timeMs));
    assertEquals(
        ErrorCode.UNAVAILABLE, assertThrows(RequestException.class, state::view).error().getCode());
  }

  /** Otherwise the data of a full sync would briefly be served under the previous policy. */
  @Test
  void observersSeeANewEngineBeforeReadersDo() {
    List<Boolean> open = new ArrayList<>();
    state.observeWith(_ -> open.add(state.isOpen()));
    try (Engine engine = Engine.open(directory, StoreOptions.DEFAULT)) {
      state.onOpened(engine);
    }
    assertFalse(open.getFirst());
  }

  /**
   * After a leader change, the log may be truncated and never reach the awaited index, so the
   * caller must stop waiting.
   */
  @Test
  void releasesAWaiterWhenALaterTermIsApplied() {
    state.applied(new TermIndex(1, 3));
    CompletableFuture<Void> truncated = state.awaitApplied(9, 1);
    CompletableFuture<Void> later = state.awaitApplied(9, 2);
    state.applied(new TermIndex(1, 4));
    assertFalse(truncated.isDone());

    state.applied(new TermIndex(2, 5));

    assertTrue(truncated.isDone());
    assertTrue(state.awaitApplied(9, 1).isDone());
    assertFalse(later.isDone());
  }

  /**
   * Installing a snapshot closes the storage engine, possibly while a status request or a metric is
   * querying it.
   */
  @Test
  void isUnavailableWhenTheEngineClosesDuringAQuery() {
    Engine engine = Engine.open(directory, StoreOptions.DEFAULT);
    state.onOpened(engine);
    assertTrue(state.query(Engine::stats).isPresent());

    engine.close();

    assertEquals(Optional.empty(), state.query(Engine::stats));
    assertEquals(
        ErrorCode.UNAVAILABLE, assertThrows(RequestException.class, state::view).error().getCode());
  }

  @Test
  @Timeout(30)
  void pausesUntilACallerWaitsForAnEntry() {
    // No caller is waiting for an entry, so this pause ends when its timeout expires.
    state.pauseApply(1);
    Thread pausedThread =
        Thread.ofPlatform().start(() -> state.pauseApply(Duration.ofHours(1).toNanos()));
    Awaitility.await().until(() -> pausedThread.getState() == Thread.State.TIMED_WAITING);
    CompletableFuture<Void> awaited = state.awaitApplied(7);
    assertDoesNotThrow(() -> pausedThread.join());
    state.pauseApply(Duration.ofHours(1).toNanos());

    assertFalse(awaited.isDone());
    state.applied(new TermIndex(1, 7));
    awaited.join();
  }

  @Test
  @Timeout(30)
  void anObserverDoesNotEndThePause() {
    CompletableFuture<Void> observed = state.observeApplied(7);
    long pauseNanos = Duration.ofMillis(20).toNanos();
    long start = System.nanoTime();
    state.pauseApply(pauseNanos);
    assertTrue(System.nanoTime() - start >= pauseNanos);

    assertFalse(observed.isDone());
    state.applied(new TermIndex(1, 7));
    observed.join();
  }

  @Test
  @Timeout(30)
  void resumesWhenPausesAreSuspended() {
    Thread pausedThread =
        Thread.ofPlatform().start(() -> state.pauseApply(Duration.ofHours(1).toNanos()));
    Awaitility.await().until(() -> pausedThread.getState() == Thread.State.TIMED_WAITING);
    state.suspendApplyPauses();
    assertDoesNotThrow(() -> pausedThread.join());
  }
}
