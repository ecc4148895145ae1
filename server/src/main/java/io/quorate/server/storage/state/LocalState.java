package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.document.Alias;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.store.StateReplacedException;
import io.quorate.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the rest of the server access to this node's state machine engine. The engine is
 * unavailable while it is being opened or replaced, and permanently once the node knows that its
 * data is incorrect. Futures that wait for an applied index complete on the executor, never on the
 * apply thread. Thread-safe.
 */
public final class LocalState implements StateAccess {
  private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);

  private static final long NO_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  private final Executor executor;
  private final LongAdder applyNanos = new LongAdder();
  private final ClusterTimeEstimate clusterTime = new ClusterTimeEstimate();
  private final Object lock = new Object();

  // The following fields are written under the lock and may be read by any thread.
  private volatile @Nullable Engine engine;
  private volatile TermIndex applied = TermIndex.NONE;
  private volatile long generation;
  private volatile @Nullable String haltReason;
  private volatile boolean retired;
  private volatile boolean keepsReplacedData;
  private volatile @Nullable String diskFullReason;
  private volatile LongFunction<SearchIndex> indexes = none -> SearchIndex.NONE;

  private volatile Consumer<String> haltRecorder = reason -> {};
  private volatile Consumer<Engine> observer = _ -> {};
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * The time until which {@link #pauseApply} is disabled, so that committed entries are applied
   * without a batching delay. Guarded by {@code lock}.
   */
  private long noPauseUntilNanos = System.nanoTime();

  private final PriorityQueue<Waiter> waiters =
      new PriorityQueue<>((a, b) -> Long.compare(a.index, b.index));

  private record Waiter(long index, long term, boolean endsPause, CompletableFuture<Void> future) {}

  public LocalState(Executor executor) {
    this.executor = executor;
  }

  /**
   * Sets the indexes that searches use.
   *
   * @param forGeneration a function that returns the indexes for a value of {@link #generation},
   *     which increases whenever a snapshot replaces the data
   */
  public void indexes(LongFunction<SearchIndex> forGeneration) {
    indexes = forGeneration;
  }

  @Override
  public SearchIndex indexes(long forGeneration) {
    return indexes.apply(forGeneration);
  }

  /**
   * Makes a newly opened storage engine available to the rest of the server, and loads its header
   * table on a thread that ends when it is done or the engine is closed.
   */
  public void onOpened(Engine opened) {
    // The new data must not be readable before its access control policy is enforced.
    observer.accept(opened);
    synchronized (lock) {
      engine = opened;
      generation++;
    }
    applied(opened.applied());
    NodeThreads.platform().name("quorate-header-loader").start(() -> loadHeaders(opened));
  }

  private static void loadHeaders(Engine engine) {
    try {
      engine.loadHeaders();
    } catch (StateReplacedException e) {
      LOG.debug("the state was closed before its header table was loaded", e);
    } catch (StorageException e) {
      // The components that serve and verify the data react to storage failures.
      LOG.warn(
          "cannot load the header table, so writes may be slower until the next restart: {}",
          e.getMessage());
    }
  }

  /**
   * Makes the data unavailable until the next call to {@link #onOpened}. Callers that wait for a
   * log index keep waiting, because the reopened engine will reach that index too.
   */
  public void onClosed() {
    synchronized (lock) {
      engine = null;
      diskFullReason = null;
      generation++;
    }
  }

  /**
   * Sets the callback that persists the reason for a {@link #halt}, so that the node stays halted
   * after a restart. The callback may block.
   */
  public void recordHaltsWith(Consumer<String> recorder) {
    haltRecorder = recorder;
  }

  /**
   * Stops serving this node's data because it is known to be incorrect. If called more than once,
   * only the first reason is kept.
   */
  public void halt(String reason) {
    boolean first;
    synchronized (lock) {
      first = haltReason == null;
      if (first) {
        haltReason = reason;
      }
    }
    if (first) {
      LOG.error("this node halts: {}", reason);
      haltRecorder.accept(reason);
    }
    listeners.forEach(Runnable::run);
    failWaiters(rejection(reason));
  }

  /**
   * Stops serving this node's data because it is obsolete or cannot be kept current. In contrast,
   * {@link #halt} is used when the data is corrupt, and lasts beyond a restart.
   */
  public void retire(String reason) {
    synchronized (lock) {
      if (haltReason == null) {
        retired = true;
        haltReason = reason;
      }
    }
    listeners.forEach(Runnable::run);
    failWaiters(rejection(reason));
  }

  private RequestException rejection(String reason) {
    return retired ? RequestException.unavailable(reason) : RequestException.corrupt(reason);
  }

  public @Nullable String haltReason() {
    return haltReason;
  }

  /**
   * Records that a flush failed because the disk is full. Reads and the application of log entries
   * will soon fail too, until the storage engine is reopened.
   */
  public void markDiskFull(String reason) {
    diskFullReason = reason;
    listeners.forEach(Runnable::run);
  }

  public Optional<String> diskFullReason() {
    return Optional.ofNullable(diskFullReason);
  }

  /**
   * Returns whether the storage engine is open, even if the node has stopped serving its data
   * because that data is incorrect.
   */
  public boolean isOpen() {
    return engine != null;
  }

  /**
   * Runs a query on the engine. Returns empty if no engine is open, or if a full sync closed the
   * engine during the query.
   */
  public <T> Optional<T> query(Function<Engine, T> function) {
    Engine current = engine;
    if (current == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(function.apply(current));
    } catch (StateReplacedException e) {
      return Optional.empty();
    }
  }

  /** Returns what an alias refers to, or empty if it does not exist or no engine is open. */
  public Optional<Alias> alias(String name) {
    return query(current -> current.alias(name)).flatMap(Function.identity());
  }

  /**
   * Adds a callback that runs on the apply thread when the engine is opened and after each entry,
   * before the new position is visible to callers that wait for it.
   */
  public synchronized void observeWith(Consumer<Engine> callback) {
    observer = observer.andThen(callback);
  }

  /**
   * Adds a listener that runs after the engine is opened, an entry is applied, or the state has
   * halted or run out of disk space. It runs on the thread that made the change, usually the apply
   * thread, so it must be thread-safe and should do little more than wake a task. It also runs once
   * now, so that no earlier change is missed.
   */
  public void onChange(Runnable listener) {
    listeners.add(listener);
    listener.run();
  }

  public void applied(TermIndex position) {
    Engine current = engine;
    if (current != null) {
      observer.accept(current);
    }
    boolean laterTerm = position.term() > applied.term();
    applied = position;
    if (laterTerm) {
      releaseWaitersBeforeTerm(position.term());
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
    listeners.forEach(Runnable::run);
  }

  /** Records time that was spent on applying entries, which a replay would have to spend again. */
  public void addApplyTime(long nanos) {
    applyNanos.add(nanos);
  }

  /** Returns the sum of the times passed to {@link #addApplyTime}. */
  long applyNanos() {
    return applyNanos.sum();
  }

  private void releaseWaitersBeforeTerm(long term) {
    List<Waiter> released;
    synchronized (lock) {
      released = waiters.stream().filter(waiter -> waiter.term < term).toList();
      waiters.removeIf(waiter -> waiter.term < term);
    }
    if (!released.isEmpty()) {
      executor.execute(() -> released.forEach(waiter -> waiter.future.complete(null)));
    }
  }

  /**
   * Pauses the apply thread for up to the given time. Returns early as soon as a caller waits for
   * an entry to be applied.
   */
  public void pauseApply(long nanos) {
    long end = System.nanoTime() + nanos;
    synchronized (lock) {
      try {
        for (long remainingNanos = nanos;
            remainingNanos > 0 && !hasWaiters();
            remainingNanos = end - System.nanoTime()) {
          lock.wait(remainingNanos / 1_000_000, (int) (remainingNanos % 1_000_000));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean hasWaiters() {
    return waiters.stream().anyMatch(Waiter::endsPause)
        || noPauseUntilNanos - System.nanoTime() > 0;
  }

  /**
   * Disables {@link #pauseApply} for one second, because another node may be waiting for this one
   * to apply entries.
   */
  public void suspendApplyPauses() {
    synchronized (lock) {
      noPauseUntilNanos = System.nanoTime() + NO_PAUSE_NANOS;
      lock.notifyAll();
    }
  }

  /**
   * Fails all futures that are waiting for a log index, because the node is stopping and will apply
   * no more entries.
   */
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
  public StateView view() {
    return open(Engine::view);
  }

  @Override
  public StateView cachedView() {
    return clusterTime.advance(open(Engine::cachedView));
  }

  private StateView open(Function<Engine, StateView> view) {
    String halted = haltReason;
    if (halted != null) {
      throw rejection(halted);
    }
    return query(view)
        .orElseThrow(() ->
            RequestException.unavailable(
                "this node's state is being opened or replaced; try another node"));
  }

  @Override
  public StateView currentView() {
    return clusterTime.advance(view());
  }

  public ClusterTimeEstimate clusterTime() {
    return clusterTime;
  }

  @Override
  public TermIndex applied() {
    return applied;
  }

  @Override
  public int largeWritesAfter(long index) {
    return query(engine -> engine.largeWritesAfter(index)).orElse(0);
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
    return addWaiter(index, term, true);
  }

  @Override
  public CompletableFuture<Void> observeApplied(long index) {
    return addWaiter(index, Long.MAX_VALUE, false);
  }

  private CompletableFuture<Void> addWaiter(long index, long term, boolean endsPause) {
    String halted = haltReason;
    if (halted != null) {
      return CompletableFuture.failedFuture(rejection(halted));
    }
    if (applied.index() >= index) {
      return CompletableFuture.completedFuture(null);
    }
    Waiter waiter = new Waiter(index, term, endsPause, new CompletableFuture<>());
    synchronized (lock) {
      if (applied.index() >= index || applied.term() > term) {
        return CompletableFuture.completedFuture(null);
      }
      waiters.add(waiter);
      if (endsPause) {
        lock.notifyAll();
      }
    }
    // If the future fails, for example because the caller timed out, remove it from the waiters so
    // that it does not leak.
    var _ =
        waiter.future.whenComplete((done, failure) -> {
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

  /** Declares that a replaced engine stays open until its views are closed. */
  public void keepReplacedData() {
    keepsReplacedData = true;
  }

  public boolean keepsReplacedData() {
    return keepsReplacedData;
  }

  @Override
  public boolean isReadable(long viewGeneration) {
    return keepsReplacedData || viewGeneration == generation;
  }
}
