package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;

/**
 * The keys in [start, end) of a field index, or of the documents themselves.
 *
 * @param field the indexed field, or empty for the documents
 * @param prefix the part of each key that precedes its {@link SortKey}
 */
record IndexRange(String field, Bytes prefix, Bytes start, Bytes end) {
  private static final Bytes ZERO = Bytes.wrap(new byte[1]);

  static IndexRange all(String field, Bytes prefix) {
    return new IndexRange(field, prefix, prefix, prefix.concat(SortKey.AFTER_IDS));
  }

  /** Narrows the range to the keys of one encoded value. */
  IndexRange equalTo(Bytes value) {
    Bytes first = prefix.concat(value);
    return from(first).before(first.concat(SortKey.AFTER_IDS));
  }

  IndexRange from(Bytes key) {
    return key.compareTo(start) > 0 ? new IndexRange(field, prefix, key, end) : this;
  }

  IndexRange after(Bytes key) {
    return from(key.concat(ZERO));
  }

  IndexRange before(Bytes key) {
    return key.compareTo(end) < 0 ? new IndexRange(field, prefix, start, key) : this;
  }

  IndexRange none() {
    return before(start);
  }

  boolean isEmpty() {
    return start.compareTo(end) >= 0;
  }

  /** Returns whether every key consists of {@code start} and an ID. */
  boolean isInIdOrder() {
    return end.equals(start.concat(SortKey.AFTER_IDS));
  }

  /** Visits keys until the visitor returns false, and returns the range of the remaining keys. */
  IndexRange scan(StateReader state, boolean backward, StateReader.Visitor visitor) {
    IndexRange[] rest = {none()};
    StateReader.Scanner scanner = backward ? state::scanDescending : state::scan;
    if (!isEmpty()) {
      scanner.scan(
          ColumnFamily.DOCUMENT,
          start,
          end,
          (key, value) -> {
            boolean proceed = visitor.visit(key, value);
            if (!proceed) {
              rest[0] = backward ? before(key) : after(key);
            }
            return proceed;
          });
    }
    return rest[0];
  }
}
