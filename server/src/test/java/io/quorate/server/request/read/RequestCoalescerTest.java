package io.quorate.server.request.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RequestCoalescerTest {
  private final List<CompletableFuture<String>> started = new ArrayList<>();
  private final RequestCoalescer<String> rounds =
      new RequestCoalescer<>(() -> {
        started.add(new CompletableFuture<>());
        return started.getLast();
      });

  @Test
  void aCallerNeverJoinsARoundAlreadyInFlight() {
    CompletableFuture<String> early = rounds.join();
    CompletableFuture<String> late = rounds.join();
    assertNotSame(early, late);

    started.getFirst().complete("first");
    assertEquals("first", early.join());
    assertFalse(late.isDone());

    started.get(1).complete("second");
    assertEquals("second", late.join());
  }

  @Test
  void callersDuringARoundShareTheNextRound() {
    var first = rounds.join();
    var second = rounds.join();
    assertSame(second, rounds.join());
    assertEquals(1, started.size());
    started.getFirst().complete("first");
    assertTrue(first.isDone());
    assertEquals(2, started.size());
    assertNotSame(second, rounds.join());
  }

  @Test
  void aFailedRoundFailsItsCallersAndNotTheNextRound() {
    var first = rounds.join();
    var second = rounds.join();
    started.getFirst().completeExceptionally(new IllegalStateException("lost"));
    assertThrows(CompletionException.class, first::join);
    started.get(1).complete("second");
    assertEquals("second", second.join());
  }

  @Test
  void aRoundThatCannotBeginFailsItsCallers() {
    var broken =
        new RequestCoalescer<String>(() -> {
          throw new IllegalStateException("cannot begin");
        });
    assertThrows(CompletionException.class, broken.join()::join);
    assertThrows(CompletionException.class, broken.join()::join);
  }

  @Test
  void synchronousRoundsDoNotRecurse() {
    AtomicInteger remaining = new AtomicInteger(100_000);
    CompletableFuture<Integer> slow = new CompletableFuture<>();
    var rounds =
        new RequestCoalescer<>(() ->
            remaining.get() == 100_000 && remaining.decrementAndGet() > 0
                ? slow
                : CompletableFuture.completedFuture(remaining.decrementAndGet()));
    CompletableFuture<Integer> last = new CompletableFuture<>();
    // Whenever a coalesced request completes, its callback immediately makes another request.
    var _ = rounds.join().thenAccept(new Rejoiner(rounds, last)::accept);
    slow.complete(1);
    assertEquals(0, last.getNow(-1));
  }

  private record Rejoiner(RequestCoalescer<Integer> rounds, CompletableFuture<Integer> last) {
    void accept(int remaining) {
      if (remaining == 0) {
        last.complete(remaining);
      } else {
        var _ = rounds.join().thenAccept(this::accept);
      }
    }
  }
}
