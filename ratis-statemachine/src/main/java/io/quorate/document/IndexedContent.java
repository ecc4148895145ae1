package io.quorate.document;

import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/**
 * The source data of a node-local search index: either the vectors or the text fields of one
 * collection.
 */
public sealed interface IndexedContent permits DistinctVectors, TextFields {
  /** Returns the collection number. */
  long collection();

  /** Returns the collection name. */
  String name();

  /**
   * Returns the number of documents in the collection, including those without this kind of
   * content.
   */
  long documents();

  /**
   * Returns a label that is safe to use as a file name. It distinguishes this content from other
   * content with the same collection number, for example in a diverged history.
   */
  String label();

  /** Returns the indexable content of all collections in the given state. */
  static List<IndexedContent> all(StateReader state) {
    var all = new ArrayList<IndexedContent>();
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.COLLECTIONS,
        (key, value) -> {
          StoredCollection found = StoredCollection.decode(value.bytes());
          if (found.options().getDimension() > 0) {
            all.add(DistinctVectors.of(found, state));
          }
          if (found.options().getTextFieldsCount() > 0) {
            all.add(TextFields.of(found, state));
          }
          return true;
        });
    return all;
  }
}
