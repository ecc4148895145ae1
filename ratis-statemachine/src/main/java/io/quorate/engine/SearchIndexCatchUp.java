package io.quorate.engine;

import io.quorate.change.ChangeRecord;
import io.quorate.document.IndexWithPendingUpdates;
import io.quorate.document.RecallSample;
import io.quorate.document.RecallTarget;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.document.SearchIndexSet;
import io.quorate.store.Hash128;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets a search use indexes that lag behind the database snapshot being read. The updates that an
 * index is missing are read from the change log.
 */
record SearchIndexCatchUp(StateView view, SearchIndex index, Runnable pause)
    implements SearchIndexSet {
  /**
   * The maximum number of change log records that one search reads to compensate for a lagging
   * index.
   */
  private static final int MAX_UNREAD_CHANGES = 50_000;

  /** The maximum number of document updates that an index may be missing and still be used. */
  private static final int MAX_PENDING_UPDATES = 10_000;

  @Override
  public @Nullable IndexWithPendingUpdates<SearchIndex.VectorSnapshot> vectorIndex(
      String collection, long number) {
    return catchUpOrClose(collection, index.vectorIndex(number, view.operations(), pause));
  }

  @Override
  public @Nullable IndexWithPendingUpdates<SearchIndex.TextSnapshot> textIndex(
      String collection, long number) {
    return catchUpOrClose(collection, index.textIndex(number, view.operations(), pause));
  }

  @Override
  public SearchIndex.TextSnapshot emptyTextIndex() {
    return index.emptyTextIndex();
  }

  @Override
  public void offerSample(RecallTarget target, LongFunction<RecallSample> sample) {
    index.offerSample(target, () -> sample.apply(view.revision()));
  }

  private <P extends SearchIndex.IndexSnapshot> @Nullable IndexWithPendingUpdates<P> catchUpOrClose(
      String collection, @Nullable P snapshot) {
    IndexWithPendingUpdates<P> result = null;
    try {
      result = snapshot == null ? null : catchUp(snapshot, collection);
      return result;
    } finally {
      if (result == null && snapshot != null) {
        snapshot.close();
      }
    }
  }

  private <P extends SearchIndex.IndexSnapshot> @Nullable IndexWithPendingUpdates<P> catchUp(
      P snapshot, String collection) {
    var updates = new ArrayList<>(snapshot.pendingUpdates());
    updates.removeIf(update -> update.change() > view.operations());
    long read = snapshot.changes();
    if (view.operations() - read > MAX_UNREAD_CHANGES) {
      return null;
    }
    while (read < view.operations()) {
      List<ChangeRecord> changes = view.changeSummaries(read + 1, MAX_PENDING_UPDATES);
      if (changes.isEmpty() || changes.getFirst().counter() != read + 1) {
        // The index is unusable, because the change log no longer has the updates that it lacks.
        return null;
      }
      updates.addAll(DocumentUpdateExtractor.of(collection, changes));
      read = changes.getLast().counter();
      if (updates.size() > MAX_PENDING_UPDATES) {
        return null;
      }
    }
    if (updates.size() > MAX_PENDING_UPDATES) {
      return null;
    }
    var ids = new TreeSet<String>();
    var removedVectors = new TreeSet<>(Hash128.ORDER);
    for (DocumentUpdate update : updates) {
      ids.add(update.id());
      if (!update.oldVector().equals(Hash128.ZERO)) {
        removedVectors.add(update.oldVector());
      }
    }
    return new IndexWithPendingUpdates<>(snapshot, ids, removedVectors);
  }
}
