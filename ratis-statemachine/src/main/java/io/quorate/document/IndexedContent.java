package io.quorate.document;

import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/**
 * The source data of a node-local search index: either the vectors or the text fields of one
 * collection.
 */
public sealed interface IndexedContent permits DistinctVectors, TextFields {
  /** Returns the internal number of the collection, which prefixes the keys of its records. */
  long collection();

  /** Returns the collection name. */
  String name();

  /**
   * Returns the number of documents in the collection, including those that have no vector or text
   * to index.
   */
  long documents();

  /**
   * Returns a label that identifies the indexed collection and is safe to use as a file name. The
   * collection number alone is not enough, because it may be reused for another collection after
   * the log is rolled back.
   */
  String label();

  /**
   * Returns whether the content has the given size: in documents for vectors, or bytes for text.
   */
  default boolean isAtLeast(StateReader state, long size) {
    return documents() >= size;
  }

  /** Returns the indexable content of a collection, which is none if it does not exist. */
  static List<IndexedContent> of(StateReader state, String name) {
    var all = new ArrayList<IndexedContent>();
    StoredCollection found = StoredCollection.find(state, name);
    if (found != null && found.options().getDimension() > 0) {
      all.add(DistinctVectors.of(found, state));
    }
    if (found != null && found.options().getTextFieldsCount() > 0) {
      all.add(TextFields.of(found, state));
    }
    return all;
  }
}
