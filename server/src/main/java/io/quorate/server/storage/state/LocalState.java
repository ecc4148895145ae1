package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.View;
import io.quorate.server.api.RequestException;
import io.quorate.store.StateReplacedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine of this node as the rest of the server sees it: absent while it starts or is replaced,
 * gone for good once the node knows its data to be wrong. Waiters for an applied index are
 * completed on the executor, never on the apply thread.
 */
public final class LocalState implements StateAccess {
  private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);

  private static final long HURRY_NANOS = Duration.ofSeconds(1).toNanos();

  private final Executor executor;
  private final Object lock = new Object();

  // All below: written under lock, read anywhere.
  private volatile @Nullable Engine engine;
  private volatile TermIndex applied = TermIndex.NONE;
  private volatile long generation;
  private volatile @Nullable String haltedBecause;
  private volatile boolean retired;
  private volatile @Nullable String full;
  private volatile LongFunction<SearchIndex> indexes = none -> SearchIndex.NONE;

  private volatile Consumer<String> haltRecorder = reason -> {};

  /** Until when nothing shall rest. Only touched under lock. */
  private long hurryUntilNanos = System.nanoTime();

  private final PriorityQueue<Waiter> waiters =
      new PriorityQueue<>((a, b) -> Long.compare(a.index, b.index));

  private record Waiter(long index, long term, CompletableFuture<Void> future) {}

  public LocalState(Executor executor) {
    this.executor = executor;
  }

  /**
   * Searches use these from now on.
   *
   * @param ofGeneration what there is for a state
   */
  public void indexes(LongFunction<SearchIndex> ofGeneration) {
    indexes = ofGeneration;
  }

  @Override
  public SearchIndex indexes(long ofGeneration) {
    return indexes.apply(ofGeneration);
  }

  /** The engine is open: from now on it serves. */
  public void opened(Engine opened) {
    synchronized (lock) {
      engine = opened;
      generation++;
    }
    applied(opened.applied());
  }

  /**
   * Nothing can be read until the next {@link #opened}; waiters stay: the new state will reach
   * their index too.
   */
  public void closed() {
    synchronized (lock) {
      engine = null;
      full = null;
      generation++;
    }
  }

  /** Sets the callback that makes a {@link #halt} durable. It receives the reason and may block. */
  public void recordHaltsWith(Consumer<String> recorder) {
    haltRecorder = recorder;
  }

  /** Stops serving the state because it is known to be wrong. Only the first reason is kept. */
  public void halt(String reason) {
    boolean first;
    synchronized (lock) {
      first = haltedBecause == null;
      if (first) {
        haltedBecause = reason;
      }
    }
    if (first) {
      LOG.error("this node halts: {}", reason);
      haltRecorder.accept(reason);
    }
    failWaiters(refusal(reason));
  }

  /** As {@link #halt}, but the data is right: it is of no use here any more. */
  public void retire(String reason) {
    synchronized (lock) {
      if (haltedBecause == null) {
        retired = true;
        haltedBecause = reason;
      }
    }
    failWaiters(refusal(reason));
  }

  private RequestException refusal(String reason) {
    return retired ? RequestException.unavailable(reason) : RequestException.corrupt(reason);
  }

  public @Nullable String haltedBecause() {
    return haltedBecause;
  }

  /**
   * The disk had no room for the state when it was to be made durable: soon nothing can be applied
   * and nothing read. Until it is opened again.
   */
  public void full(String reason) {
    full = reason;
  }

  public Optional<String> fullBecause() {
    return Optional.ofNullable(full);
  }

  /** Whether a state is open, serving or not. */
  public boolean isOpen() {
    return engine != null;
  }

  /**
   * What the open state answers; empty when none is open, or it was closed under the question
   * because a full sync replaces it.
   */
  public <T> Optional<T> ask(Function<Engine, T> question) {
    Engine current = engine;
    if (current == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(question.apply(current));
    } catch (StateReplacedException replaced) {
      return Optional.empty();
    }
  }

  public void applied(TermIndex position) {
    boolean laterTerm = position.term() > applied.term();
    applied = position;
    if (laterTerm) {
      releaseBefore(position.term());
    }
    List<CompletableFuture<Void>> due = null;
    synchronized (lock) {
      for (Waiter first; (first = waiters.peek()) != null && first.index <= position.index(); ) {
        waiters.poll();
        if (due == null) {
          due = new ArrayList<>();
        }
        due.add(first.future);
      }
    }
    if (due != null) {
      List<CompletableFuture<Void>> ready = due;
      executor.execute(() -> ready.forEach(future -> future.complete(null)));
    }
  }

  private void releaseBefore(long term) {
    List<Waiter> over;
    synchronized (lock) {
      over = waiters.stream().filter(waiter -> waiter.term < term).toList();
      waiters.removeIf(waiter -> waiter.term < term);
    }
    if (!over.isEmpty()) {
      executor.execute(() -> over.forEach(waiter -> waiter.future.complete(null)));
    }
  }

  /**
   * Lets the thread that applies rest so long, unless and until somebody waits for what it applies.
   */
  public void rest(long nanos) {
    long end = System.nanoTime() + nanos;
    synchronized (lock) {
      try {
        for (long left = nanos; left > 0 && !isAwaited(); left = end - System.nanoTime()) {
          lock.wait(left / 1_000_000, (int) (left % 1_000_000));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean isAwaited() {
    return !waiters.isEmpty() || hurryUntilNanos - System.nanoTime() > 0;
  }

  /** For a second nothing shall {@link #rest}: somebody elsewhere may wait for this node. */
  public void hurry() {
    synchronized (lock) {
      hurryUntilNanos = System.nanoTime() + HURRY_NANOS;
      lock.notifyAll();
    }
  }

  /** The node stops: nothing will be applied any more. */
  public void stop() {
    failWaiters(RequestException.unavailable("the node is stopping"));
  }

  private void failWaiters(RequestException cause) {
    List<Waiter> all;
    synchronized (lock) {
      all = new ArrayList<>(waiters);
      waiters.clear();
    }
    all.forEach(waiter -> waiter.future.completeExceptionally(cause));
  }

  @Override
  public View view() {
    String halted = haltedBecause;
    if (halted != null) {
      throw refusal(halted);
    }
    return ask(Engine::view)
        .orElseThrow(
            () ->
                RequestException.unavailable(
                    "this node's state is being opened or replaced; try another node"));
  }

  @Override
  public TermIndex applied() {
    return applied;
  }

  @Override
  public TermIndex durable() {
    Engine current = engine;
    return current == null ? TermIndex.NONE : current.durable();
  }

  @Override
  public CompletableFuture<Void> awaitApplied(long index) {
    return awaitApplied(index, Long.MAX_VALUE);
  }

  @Override
  public CompletableFuture<Void> awaitApplied(long index, long term) {
    String halted = haltedBecause;
    if (halted != null) {
      return CompletableFuture.failedFuture(refusal(halted));
    }
    if (applied.index() >= index) {
      return CompletableFuture.completedFuture(null);
    }
    Waiter waiter = new Waiter(index, term, new CompletableFuture<>());
    synchronized (lock) {
      if (applied.index() >= index || applied.term() > term) {
        return CompletableFuture.completedFuture(null);
      }
      waiters.add(waiter);
      lock.notifyAll();
    }
    // A caller that gives up (time-out) must not leave its waiter behind.
    var _ =
        waiter.future.whenComplete(
            (done, failure) -> {
              if (failure != null) {
                synchronized (lock) {
                  waiters.remove(waiter);
                }
              }
            });
    return waiter.future;
  }

  @Override
  public long generation() {
    return generation;
  }
}
