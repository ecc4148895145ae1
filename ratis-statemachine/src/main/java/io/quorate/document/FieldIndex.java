package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.Filter.Comparison;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/*
 * An index key consists of the collection prefix, the field's position, the value's type, the
 * value, a zero byte, and the document ID. Keys sort approximately like values: numbers are encoded
 * as doubles, and strings are truncated. A lookup can therefore return false positives, but no
 * false negatives. Times are indexed in the normal form in which filters compare them.
 *
 * An index can be added to a collection whose documents have too many values in that field. Such a
 * document gets a single overflow key instead, and is a candidate for every lookup.
 */
/**
 * The secondary indexes on the metadata fields of one collection. Updates them for writes, and
 * finds candidate documents for filters.
 */
final class FieldIndex {
  /** The maximum number of bytes of a string value that are included in an index key. */
  private static final int MAX_TEXT_BYTES = 128;

  /**
   * The maximum number of candidates from an index lookup. Above this number, a full scan is
   * faster.
   */
  private static final int MAX_CANDIDATES = 20_000;

  /** The type byte of overflow keys. */
  private static final int OVERFLOW = 4;

  private final StoredCollection collection;

  FieldIndex(StoredCollection collection) {
    this.collection = collection;
  }

  /**
   * Updates the indexes for a document's new metadata. Empty metadata removes the document from the
   * indexes.
   */
  void update(Batch batch, String id, @Nullable DocumentRecord old, Fields metadata) {
    Set<String> indexed = Set.copyOf(collection.indexedFields());
    if (indexed.isEmpty()) {
      return;
    }
    var before =
        new MetadataPaths(old == null ? Fields.getDefaultInstance() : old.fields(indexed, batch));
    var after = new MetadataPaths(metadata);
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
  SortedSet<Bytes> keys(int field, Bytes id, MetadataPaths metadata) {
    var keys = new TreeSet<Bytes>();
    String path = collection.options().getIndexes(field);
    List<Value> values = path.isEmpty() ? List.of() : metadata.scalars(path);
    if (values.size() > Limits.INDEXED_VALUES) {
      keys.add(typePrefix(field, OVERFLOW).concat(sortable("")).concat(id));
    } else {
      values.forEach(
          value -> keys.add(prefix(field, MetadataValueOrder.comparable(value)).concat(id)));
    }
    return keys;
  }

  /**
   * Returns the IDs of all documents that may match the filter. Returns null if no index applies or
   * there are too many candidates.
   */
  @Nullable SortedSet<Bytes> find(QueryContext query) {
    for (Comparison comparison : query.filter.requiredComparisons()) {
      int field = collection.options().getIndexesList().indexOf(comparison.field());
      if (field >= 0 && !collection.isBuilding(comparison.field())) {
        SortedSet<Bytes> found = find(query, field, comparison);
        if (found != null) {
          query.setPlan("index scan on " + comparison.field());
          return found;
        }
      }
    }
    return null;
  }

  private @Nullable SortedSet<Bytes> find(QueryContext query, int field, Comparison comparison) {
    var found = new TreeSet<Bytes>();
    boolean isUseful =
        switch (comparison.operator()) {
          case EQ, IN ->
              comparison.values().stream()
                  .allMatch(value -> collectEqual(query, field, value, found));
          case ALL ->
              !comparison.values().isEmpty()
                  && collectEqual(query, field, comparison.values().getFirst(), found);
          case GT, GTE -> {
            Value value = comparison.values().getFirst();
            yield collectRange(
                query, prefix(field, value), typePrefix(field, value).prefixEnd(), found);
          }
          case LT, LTE -> {
            Value value = comparison.values().getFirst();
            yield collectRange(
                query, typePrefix(field, value), prefix(field, value).prefixEnd(), found);
          }
          case NE, NIN, EXISTS, CONTAINS -> false;
        };
    Bytes overflow = typePrefix(field, OVERFLOW);
    return isUseful && collectRange(query, overflow, overflow.prefixEnd(), found) ? found : null;
  }

  private boolean collectEqual(QueryContext query, int field, Value value, SortedSet<Bytes> found) {
    Bytes start = prefix(field, value);
    return collectRange(query, start, start.prefixEnd(), found);
  }

  /** Adds the document IDs in a key range to the set, and returns false if there are too many. */
  private static boolean collectRange(
      QueryContext query, Bytes start, Bytes end, SortedSet<Bytes> found) {
    query.state.scan(
        ColumnFamily.DOCUMENT,
        start,
        end,
        (key, value) -> {
          query.countIndexEntry();
          Bytes id = value.bytes();
          if (found.add(id)) {
            query.state.retain(DecodedSizeEstimator.OBJECT_BYTES + id.size());
          }
          return found.size() <= MAX_CANDIDATES;
        });
    return found.size() <= MAX_CANDIDATES;
  }

  /**
   * Returns the key prefix shared by all values of the field that have the same type as the given
   * value.
   */
  private Bytes typePrefix(int field, Value value) {
    int kind =
        switch (value.getKindCase()) {
          case KIND_NOT_SET, LIST, OBJECT -> 0;
          case BOOLEAN -> 1;
          case INTEGER, NUMBER -> 2;
          case TEXT -> 3;
        };
    return typePrefix(field, kind);
  }

  private Bytes typePrefix(int field, int kind) {
    return Keyspace.fieldIndex(collection.number(), field)
        .concat(Bytes.wrap(new byte[] {(byte) kind}));
  }

  /** Returns the key prefix shared by all documents that have the given value in the field. */
  private Bytes prefix(int field, Value value) {
    return typePrefix(field, value)
        .concat(
            switch (value.getKindCase()) {
              case KIND_NOT_SET, LIST, OBJECT -> Bytes.EMPTY;
              case BOOLEAN -> Bytes.wrap(new byte[] {(byte) (value.getBoolean() ? 1 : 0)});
              case INTEGER -> sortable((double) value.getInteger());
              case NUMBER -> sortable(value.getNumber());
              case TEXT -> sortable(value.getText());
            });
  }

  /**
   * Encodes a number so that byte order matches numeric order: all bits of a negative number are
   * flipped, and only the sign bit of any other.
   */
  private static Bytes sortable(double number) {
    long bits = Double.doubleToLongBits(number + 0.0);
    return Bytes.wrap(BigEndianLongs.bytes(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE));
  }

  /**
   * Encodes a string with a terminating zero byte. An embedded zero byte is escaped by appending
   * 0xff, which never occurs in UTF-8.
   */
  private static Bytes sortable(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    var sortable = new ByteArrayOutputStream();
    for (int i = 0; i < Math.min(bytes.length, MAX_TEXT_BYTES); i++) {
      sortable.write(bytes[i]);
      if (bytes[i] == 0) {
        sortable.write(0xff);
      }
    }
    sortable.write(0);
    return Bytes.wrap(sortable.toByteArray());
  }
}
