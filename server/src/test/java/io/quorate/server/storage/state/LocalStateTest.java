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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class LocalStateTest {
  private final LocalState state = new LocalState(Runnable::run);

  @TempDir private Path folder;

  @Test
  void answersNothingBeforeAStateIsOpen() {
    assertEquals(Optional.empty(), state.ask(Engine::timeMs));
    assertEquals(
        ErrorCode.UNAVAILABLE, assertThrows(RequestException.class, state::view).error().getCode());
  }

  /** The log of a new leader may never become as long as that of the old one was. */
  @Test
  void waitingForAnEntryEndsWithItsTerm() {
    state.applied(new TermIndex(1, 3));
    CompletableFuture<Void> cutOff = state.awaitApplied(9, 1);
    CompletableFuture<Void> later = state.awaitApplied(9, 2);
    state.applied(new TermIndex(1, 4));
    assertFalse(cutOff.isDone());

    state.applied(new TermIndex(2, 5));

    assertTrue(cutOff.isDone());
    assertTrue(state.awaitApplied(9, 1).isDone());
    assertFalse(later.isDone());
  }

  /** A full sync closes the engine while a status or a gauge asks it. */
  @Test
  void answersNothingWhenTheStateIsClosedUnderTheQuestion() {
    Engine engine = Engine.open(folder, StoreOptions.DEFAULT);
    state.opened(engine);
    assertTrue(state.ask(Engine::stats).isPresent());

    engine.close();

    assertEquals(Optional.empty(), state.ask(Engine::stats));
    assertEquals(
        ErrorCode.UNAVAILABLE, assertThrows(RequestException.class, state::view).error().getCode());
  }

  @Test
  @Timeout(30)
  void restsUntilSomebodyWaitsForWhatIsApplied() {
    state.rest(1); // nobody does: it is over after its time
    Thread resting = Thread.ofPlatform().start(() -> state.rest(Duration.ofHours(1).toNanos()));
    Awaitility.await().until(() -> resting.getState() == Thread.State.TIMED_WAITING);
    CompletableFuture<Void> awaited = state.awaitApplied(7);
    assertDoesNotThrow(() -> resting.join());
    state.rest(Duration.ofHours(1).toNanos());

    assertFalse(awaited.isDone());
    state.applied(new TermIndex(1, 7));
    awaited.join();
  }

  @Test
  @Timeout(30)
  void doesNotRestWhenItShallHurry() {
    Thread resting = Thread.ofPlatform().start(() -> state.rest(Duration.ofHours(1).toNanos()));
    Awaitility.await().until(() -> resting.getState() == Thread.State.TIMED_WAITING);
    state.hurry();
    assertDoesNotThrow(() -> resting.join());
  }
}
