package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** State that can be read: a {@link Snapshot}, or a {@link Batch} with its own writes. */
public interface StateReader {
  @Nullable Bytes get(ColumnFamily space, Bytes key);

  /**
   * As many {@link #get}s.
   *
   * @return in the order of the keys; null = there is none
   */
  default List<@Nullable Bytes> getAll(ColumnFamily space, List<Bytes> keys) {
    var found = new ArrayList<@Nullable Bytes>(keys.size());
    keys.forEach(key -> found.add(get(space, key)));
    return found;
  }

  /**
   * Visits the records of [start, end) in key order until the visitor returns false. An empty end
   * means to the last key. The visitor must not write, nor scan.
   */
  void scan(ColumnFamily space, Bytes start, Bytes end, Visitor visitor);

  /** Visits every record whose key starts with the prefix. */
  default void scanPrefix(ColumnFamily space, Bytes prefix, Visitor visitor) {
    scan(space, prefix, prefix.prefixEnd(), visitor);
  }

  /**
   * Declares that the caller keeps about this many more bytes on the heap until its request is
   * answered. A reader that enforces a memory limit throws if they are not available.
   */
  default void retain(long heapBytes) {}

  /**
   * Like {@link #retain}, for memory that is needed only until the next record is read. Only the
   * largest amount counts.
   */
  default void useBriefly(long heapBytes) {}

  /** Sees one record after the other. */
  @FunctionalInterface
  interface Visitor {
    /** True to see the next one as well. */
    boolean visit(Bytes key, Value value);
  }

  /** A record's value, copied only when asked for. Valid inside the visit alone. */
  interface Value {
    /** Returns the size in bytes. The store does so without copying the value. */
    default int size() {
      return bytes().size();
    }

    Bytes bytes();

    /** Its first bytes, at most this many. */
    Bytes head(int length);
  }
}
