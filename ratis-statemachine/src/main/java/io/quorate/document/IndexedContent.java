package io.quorate.document;

import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/** What an index beside the state is made of: one kind of content of one collection. */
public sealed interface IndexedContent permits DistinctVectors, TextFields {
  /** The collection's number. */
  long collection();

  /** The collection's name. */
  String name();

  /** How many the collection has, with this content and without. */
  long documents();

  /** Tells it from any other that has the same number, in another history say; fit for a file. */
  String label();

  /** All that there is in a state. */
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
          if (found.options().getTextsCount() > 0) {
            all.add(TextFields.of(found, state));
          }
          return true;
        });
    return all;
  }
}
