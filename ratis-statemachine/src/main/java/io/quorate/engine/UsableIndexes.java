package io.quorate.engine;

import io.quorate.change.ChangeRecord;
import io.quorate.document.IndexWithChanges;
import io.quorate.document.Indexes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.Touched;
import io.quorate.store.Hash128;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Indexes that are older than a view, with what the change log says has happened since. */
record UsableIndexes(View view, SearchIndex index) implements Indexes {
  /** Changes of any kind that one search reads. */
  private static final int MOST_UNREAD = 50_000;

  /** Changed documents with which an index is still of use. */
  private static final int MOST_TOUCHED = 10_000;

  @Override
  public @Nullable IndexWithChanges<SearchIndex.Vectors> vectors(String collection, long number) {
    return updated(collection, index.vectors(number, view.operations()));
  }

  @Override
  public @Nullable IndexWithChanges<SearchIndex.Words> words(String collection, long number) {
    return updated(collection, index.words(number, view.operations()));
  }

  @Override
  public SearchIndex.Words noWords() {
    return index.noWords();
  }

  private <P extends SearchIndex.Part> @Nullable IndexWithChanges<P> updated(
      String collection, @Nullable P part) {
    IndexWithChanges<P> updated = null;
    try {
      updated = part == null ? null : since(part, collection);
      return updated;
    } finally {
      if (updated == null && part != null) {
        part.close();
      }
    }
  }

  private <P extends SearchIndex.Part> @Nullable IndexWithChanges<P> since(
      P part, String collection) {
    var touched = new ArrayList<>(part.touched());
    touched.removeIf(each -> each.change() > view.operations());
    long read = part.changes();
    if (view.operations() - read > MOST_UNREAD) {
      return null;
    }
    while (read < view.operations()) {
      List<ChangeRecord> changes = view.changeSummaries(read + 1, MOST_TOUCHED);
      if (changes.isEmpty() || changes.getFirst().counter() != read + 1) {
        return null; // some are trimmed
      }
      touched.addAll(DocumentChanges.of(collection, changes));
      read = changes.getLast().counter();
      if (touched.size() > MOST_TOUCHED) {
        return null;
      }
    }
    if (touched.size() > MOST_TOUCHED) {
      return null;
    }
    var ids = new TreeSet<String>();
    var left = new TreeSet<>(Hash128.ORDER);
    for (Touched each : touched) {
      ids.add(each.id());
      if (!each.before().equals(Hash128.ZERO)) {
        left.add(each.before());
      }
    }
    return new IndexWithChanges<>(part, ids, left);
  }
}
