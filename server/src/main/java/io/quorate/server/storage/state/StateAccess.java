package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.document.SearchIndex;
import io.quorate.engine.StateView;
import java.util.concurrent.CompletableFuture;

/** Provides read access to this node's copy of the state machine's data. */
public interface StateAccess {
  /**
   * Returns a consistent view of the current state, which the caller must close. Throws {@code
   * RequestException} if the node has halted or its state is being replaced.
   */
  StateView view();

  /** Like {@link #view}, but measures remaining times from now instead of from the last entry. */
  default StateView currentView() {
    return view();
  }

  /**
   * Like {@link #currentView}, but never blocks. See {@link io.quorate.engine.Engine#cachedView}.
   */
  StateView cachedView();

  TermIndex applied();

  TermIndex durable();

  /** See {@link io.quorate.engine.Engine#largeWritesAfter}. */
  default int largeWritesAfter(long index) {
    return 0;
  }

  /**
   * Returns a future that completes once the entry at this index has been applied. It fails with
   * {@code UNAVAILABLE} if the state is permanently closed or replaced.
   */
  CompletableFuture<Void> awaitApplied(long index);

  /**
   * Like {@link #awaitApplied(long)}, but for an uncommitted entry that a new leader may truncate.
   * The future also completes when an entry of a later term is applied, because no more entries of
   * the given term can follow.
   */
  default CompletableFuture<Void> awaitApplied(long index, long term) {
    return awaitApplied(index);
  }

  /**
   * Like {@link #awaitApplied(long)}, but lets a busy follower continue to apply entries in
   * batches, so the future may complete up to 25 ms later.
   */
  default CompletableFuture<Void> observeApplied(long index) {
    return awaitApplied(index);
  }

  /**
   * Returns the search indexes for the given value of {@link #generation}, which increases whenever
   * a snapshot replaces the data.
   */
  default SearchIndex indexes(long forGeneration) {
    return SearchIndex.NONE;
  }

  /**
   * Returns a counter that increases whenever a snapshot from another node replaces this node's
   * data. That usually invalidates the open scan cursors; see {@link #isReadable}.
   */
  long generation();

  /** Returns whether a view that was opened in the given {@link #generation} can still be read. */
  default boolean isReadable(long generation) {
    return generation == generation();
  }
}
