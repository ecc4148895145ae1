package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The secondary indexes on the metadata fields of one collection.
 *
 * <p>An index has two sections, whose keys end with a {@link SortKey}. The <em>main</em> section
 * has exactly one key for every document, with its first value or {@link SortKey#MISSING}. The
 * <em>array</em> section has all values of the documents that have several. An index can be added
 * to documents with too many values. Each of those has only {@link SortKey#OVERFLOW} there, and is
 * a candidate for every lookup.
 */
final class FieldIndex {
  private static final Bytes MAIN = Bytes.utf8("m");
  private static final Bytes ARRAYS = Bytes.utf8("a");

  private final StoredCollection collection;

  FieldIndex(StoredCollection collection) {
    this.collection = collection;
  }

  /** Updates the indexes for a document's new metadata, which is null if it was deleted. */
  void update(Batch batch, String id, @Nullable DocumentRecord old, @Nullable Fields metadata) {
    Set<String> indexed = Set.copyOf(collection.indexedFields());
    if (indexed.isEmpty()) {
      return;
    }
    MetadataPaths before = old == null ? null : new MetadataPaths(old.fields(indexed, batch));
    MetadataPaths after = metadata == null ? null : new MetadataPaths(metadata);
    Bytes value = Bytes.utf8(id);
    for (int field = 0; field < collection.options().getIndexesCount(); field++) {
      SortedSet<Bytes> oldKeys = keys(field, value, before);
      SortedSet<Bytes> newKeys = keys(field, value, after);
      if (collection.isBuilding(collection.options().getIndexes(field))) {
        // The build may not have reached this document yet.
        oldKeys.removeIf(key -> batch.get(ColumnFamily.DOCUMENT, key) == null);
      }
      batch.budget().compare(newKeys.size(), 0);
      for (Bytes key : oldKeys) {
        if (!newKeys.contains(key)) {
          batch.delete(
              ColumnFamily.DOCUMENT,
              key,
              batch.hasher().compute(ColumnFamily.DOCUMENT, key, value.array()));
        }
      }
      for (Bytes key : newKeys) {
        if (!oldKeys.contains(key)) {
          batch.putNew(ColumnFamily.DOCUMENT, key, value);
        }
      }
    }
  }

  /** Returns the keys of a document in the index at the given position. */
  SortedSet<Bytes> keys(int field, Bytes id, @Nullable MetadataPaths metadata) {
    var keys = new TreeSet<Bytes>();
    String path = collection.options().getIndexes(field);
    if (metadata == null || path.isEmpty()) {
      return keys;
    }
    List<Value> values = metadata.scalars(path);
    keys.add(prefix(field, MAIN).concat(SortKey.encodeFirst(values)).concat(id));
    if (values.size() > Limits.INDEXED_VALUES) {
      keys.add(prefix(field, ARRAYS).concat(SortKey.OVERFLOW).concat(id));
    } else if (values.size() > 1) {
      Bytes prefix = prefix(field, ARRAYS);
      values.forEach(value -> keys.add(prefix.concat(SortKey.encode(value)).concat(id)));
    }
    return keys;
  }

  /** Returns whether a field has an index that is completely built. */
  boolean isUsable(String field) {
    return !field.isEmpty() && position(field) >= 0 && !collection.isBuilding(field);
  }

  int position(String field) {
    return collection.options().getIndexesList().indexOf(field);
  }

  IndexRange mainSection(String field) {
    return IndexRange.all(field, prefix(position(field), MAIN));
  }

  IndexRange arraySection(String field) {
    return IndexRange.all(field, prefix(position(field), ARRAYS));
  }

  private Bytes prefix(int field, Bytes section) {
    return Keyspace.fieldIndex(collection.number(), field).concat(section);
  }
}
