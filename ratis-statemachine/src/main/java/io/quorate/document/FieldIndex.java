package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSize;
import io.quorate.command.Filter;
import io.quorate.command.Filter.Comparison;
import io.quorate.command.Values;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.Longs;
import io.quorate.store.StateReader;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/*
 * A key is: prefix of the collection, place of the field, kind of the value, the value, 0, id. Keys sort as the values do, but roughly:
 * numbers count as doubles, and of texts the first bytes. So what is found here may match, and what is not found does not.
 */
/** Finds documents by the fields that their collection has indexes of. */
final class FieldIndex {
  /** Of a text. */
  private static final int TEXT_BYTES = 128;

  /** With more it is quicker to read all documents. */
  private static final int MOST_FOUND = 20_000;

  private final StoredCollection collection;

  FieldIndex(StoredCollection collection) {
    this.collection = collection;
  }

  /** Everything that the indexes have of a document. */
  SortedSet<Bytes> keys(String id, Fields metadata) {
    var keys = new TreeSet<Bytes>();
    for (int field = 0; field < collection.options().getIndexesCount(); field++) {
      Value found = Values.find(metadata, collection.options().getIndexes(field));
      if (found != null) {
        for (Value each : Values.each(found)) {
          keys.add(prefix(field, each).plus(Bytes.utf8(id)));
        }
      }
    }
    return keys;
  }

  /** Ids of all documents that may match; null = the indexes do not tell, or far too many. */
  @Nullable SortedSet<Bytes> find(StateReader state, Filter filter) {
    for (Comparison comparison : filter.required()) {
      int field = collection.options().getIndexesList().indexOf(comparison.field());
      if (field >= 0) {
        SortedSet<Bytes> found = find(state, field, comparison);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  private @Nullable SortedSet<Bytes> find(StateReader state, int field, Comparison comparison) {
    var found = new TreeSet<Bytes>();
    boolean isUseful =
        switch (comparison.operator()) {
          case EQ, IN ->
              comparison.values().stream().allMatch(value -> equal(state, field, value, found));
          case ALL ->
              !comparison.values().isEmpty()
                  && equal(state, field, comparison.values().getFirst(), found);
          case GT, GTE -> {
            Value value = comparison.values().getFirst();
            yield read(state, prefix(field, value), kind(field, value).prefixEnd(), found);
          }
          case LT, LTE -> {
            Value value = comparison.values().getFirst();
            yield read(state, kind(field, value), prefix(field, value).prefixEnd(), found);
          }
          case NE, NIN, EXISTS -> false;
        };
    return isUseful ? found : null;
  }

  private boolean equal(StateReader state, int field, Value value, SortedSet<Bytes> found) {
    Bytes start = prefix(field, value);
    return read(state, start, start.prefixEnd(), found);
  }

  /** False when there are too many. */
  private static boolean read(StateReader state, Bytes start, Bytes end, SortedSet<Bytes> found) {
    state.scan(
        ColumnFamily.DOCUMENT,
        start,
        end,
        (key, value) -> {
          Bytes id = value.bytes();
          if (found.add(id)) {
            state.retain(DecodedSize.OBJECT_BYTES + id.size());
          }
          return found.size() <= MOST_FOUND;
        });
    return found.size() <= MOST_FOUND;
  }

  /** Of all values of this kind. */
  private Bytes kind(int field, Value value) {
    int kind =
        switch (value.getKindCase()) {
          case KIND_NOT_SET, LIST, OBJECT -> 0;
          case BOOLEAN -> 1;
          case INTEGER, NUMBER -> 2;
          case TEXT -> 3;
        };
    return Keyspace.fieldIndexes(collection.number())
        .plus(Bytes.wrap(new byte[] {(byte) field, (byte) kind}));
  }

  /** Of all documents with this value. */
  private Bytes prefix(int field, Value value) {
    return kind(field, value)
        .plus(
            switch (value.getKindCase()) {
              case KIND_NOT_SET, LIST, OBJECT -> Bytes.EMPTY;
              case BOOLEAN -> Bytes.wrap(new byte[] {(byte) (value.getBoolean() ? 1 : 0)});
              case INTEGER -> sortable((double) value.getInteger());
              case NUMBER -> sortable(value.getNumber());
              case TEXT -> sortable(value.getText());
            });
  }

  /** Negative ones with all bits turned, the others with the first. */
  private static Bytes sortable(double number) {
    long bits = Double.doubleToLongBits(number + 0.0);
    return Bytes.wrap(Longs.bytes(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE));
  }

  /** Ended by a 0, and a 0 inside followed by 255, which no text has. */
  private static Bytes sortable(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    var sortable = new ByteArrayOutputStream();
    for (int i = 0; i < Math.min(bytes.length, TEXT_BYTES); i++) {
      sortable.write(bytes[i]);
      if (bytes[i] == 0) {
        sortable.write(0xff);
      }
    }
    sortable.write(0);
    return Bytes.wrap(sortable.toByteArray());
  }
}
