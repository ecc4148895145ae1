package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.document.SearchIndex;
import io.quorate.engine.View;
import java.util.concurrent.CompletableFuture;

/** The port to the local copy of the state. */
public interface StateAccess {
  /**
   * A consistent view of the state as of now; close it. Throws RequestException when the node
   * serves no data (halted, being replaced).
   */
  View view();

  TermIndex applied();

  TermIndex durable();

  /**
   * Completes once the state has applied this index; completes exceptionally with UNAVAILABLE when
   * the state is replaced or closed for good.
   */
  CompletableFuture<Void> awaitApplied(long index);

  /**
   * The same for an entry of this term that may be cut off: completes, too, once the state has
   * reached a later term, and so has all that is left of this one.
   */
  default CompletableFuture<Void> awaitApplied(long index, long term) {
    return awaitApplied(index);
  }

  /** For views of this generation. */
  default SearchIndex indexes(long ofGeneration) {
    return SearchIndex.NONE;
  }

  /** Raised whenever the state was replaced by a checkpoint: pinned pages from before are void. */
  long generation();
}
