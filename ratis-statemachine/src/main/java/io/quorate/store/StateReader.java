package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Provides read access to the state, such as a {@link Snapshot} or a {@link Batch} that includes
 * its own writes.
 */
public interface StateReader {
  @Nullable Bytes get(ColumnFamily columnFamily, Bytes key);

  /**
   * Reads several records, with the same result as calling {@link #get} for each key.
   *
   * @return the values in the order of the keys, with null for each missing key
   */
  default List<@Nullable Bytes> getAll(ColumnFamily columnFamily, List<Bytes> keys) {
    var found = new ArrayList<@Nullable Bytes>(keys.size());
    keys.forEach(key -> found.add(get(columnFamily, key)));
    return found;
  }

  /**
   * Visits the records in [start, end) in key order until the visitor returns false. An empty end
   * means no upper bound. The visitor must not write or start another scan.
   */
  void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor);

  /** Visits the records in [start, end) from last to first. This is optional. */
  default void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    throw new UnsupportedOperationException("this reader cannot be scanned in descending order");
  }

  /** Visits every record whose key starts with the prefix. */
  default void scanPrefix(ColumnFamily columnFamily, Bytes prefix, Visitor visitor) {
    scan(columnFamily, prefix, prefix.prefixEnd(), visitor);
  }

  /**
   * Charges {@code heapBytes} against the current request's memory limit until the request
   * completes. Throws if the limit would be exceeded. Does nothing if this reader has no memory
   * limit.
   */
  default void retain(long heapBytes) {}

  /**
   * Charges the current request's memory limit for a temporary allocation that is released before
   * the next record is read. Only the largest such allocation counts toward the limit.
   */
  default void reserveTransient(long heapBytes) {}

  /** Scans a key range like {@link StateReader#scan}, with or without filling the block cache. */
  @FunctionalInterface
  interface Scanner {
    void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor);
  }

  /** Receives the sizes of keys or documents, in order. */
  @FunctionalInterface
  interface SizeVisitor {
    /** Handles a key or ID, whose own size is part of {@code bytes}. Returns false to stop. */
    boolean visit(Bytes name, long bytes);
  }

  /** Receives the records of a scan, one at a time. */
  @FunctionalInterface
  interface Visitor {
    /** Handles one record, and returns true to continue the scan or false to stop it. */
    boolean visit(Bytes key, Value value);
  }

  /**
   * A record's value, which is copied only on demand. Valid only during the call to the visitor.
   */
  interface Value {
    /**
     * Returns the size of the value in bytes. The RocksDB implementation does not copy the value to
     * determine it.
     */
    default int size() {
      return bytes().size();
    }

    Bytes bytes();

    /** Copies the value to an array of the same size, which a scan can reuse for every record. */
    default void copyTo(byte[] target) {
      System.arraycopy(bytes().array(), 0, target, 0, target.length);
    }

    /** Returns up to {@code length} leading bytes of the value. */
    Bytes head(int length);
  }
}
