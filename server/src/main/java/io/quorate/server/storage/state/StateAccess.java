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

  TermIndex applied();

  TermIndex durable();

  /**
   * Returns a future that completes once the entry at this index has been applied. It fails with
   * {@code UNAVAILABLE} if the state is permanently closed or replaced.
   */
  CompletableFuture<Void> awaitApplied(long index);

  /**
   * Waits like {@link #awaitApplied(long)} for an entry of the given term that may be truncated.
   * The future also completes once an entry of a later term is applied, because all surviving
   * entries of the given term have been applied by then.
   */
  default CompletableFuture<Void> awaitApplied(long index, long term) {
    return awaitApplied(index);
  }

  /**
   * Returns the search indexes for the given value of {@link #generation}, which increases whenever
   * a checkpoint replaces the data.
   */
  default SearchIndex indexes(long forGeneration) {
    return SearchIndex.NONE;
  }

  /**
   * Returns a counter that increases whenever a checkpoint replaces the state. Scan cursors of
   * earlier generations are invalid.
   */
  long generation();
}
