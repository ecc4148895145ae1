package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the writes of recent log entries, and passes them to RocksDB as one sorted batch. A
 * memtable inserts thousands of keys in half the time if they are sorted, and a key that every
 * entry overwrites, such as the applied position, is written only once.
 *
 * <p>All data is kept in a few reusable arrays. If records were objects, every young-generation
 * garbage collection would copy them during the milliseconds that they wait here.
 *
 * <p>Not thread-safe.
 */
final class WriteBuffer {
  /**
   * The number of records at which the buffer is full and is written to RocksDB. The limit bounds
   * read latency: a read may have to wait for a full buffer to be written, which takes about 6 ms.
   */
  static final int MAX_RECORDS = 8192;

  private static final long MAX_BYTES = 4 << 20;

  /** The number of bits needed for the tag of any {@link ColumnFamily}. */
  private static final int FAMILY_BITS = 4;

  /** All buffered operations, in arrival order. */
  private final WriteBatchWriter operations;

  /** The handle in {@link #operations} of the latest operation on each key. */
  private long[] latestWrites = new long[MAX_RECORDS];

  private int keyCount;

  /**
   * An open-addressing hash table of the keys. A slot is 0 if empty; otherwise it packs the key's
   * 32-bit hash and its 1-based position in {@link #latestWrites}.
   */
  private long[] index = new long[2 * MAX_RECORDS];

  private long[] appended = new long[16];
  private int appendCount;

  /**
   * The first key written to each column family, indexed by tag. It is used to compute the length
   * of the prefix that all keys of the column family share.
   */
  private final @Nullable Bytes[] firstKeys = new Bytes[1 << FAMILY_BITS];

  private final int[] commonPrefixLengths = new int[1 << FAMILY_BITS];
  private long records;
  private long bytes;

  /** The result of a successful lookup. The value is null if the record was deleted. */
  record Found(@Nullable Bytes value) {}

  /**
   * Creates an empty buffer.
   *
   * @param families the RocksDB ID of each column family
   */
  WriteBuffer(Map<ColumnFamily, Integer> families) {
    this.operations = new WriteBatchWriter(families);
  }

  void put(ColumnFamily columnFamily, Bytes key, Bytes value) {
    count(key.size() + value.size());
    indexWrite(columnFamily, key, operations.put(columnFamily, key, value));
  }

  void delete(ColumnFamily columnFamily, Bytes key) {
    count(key.size());
    indexWrite(columnFamily, key, operations.delete(columnFamily, key));
  }

  /**
   * Adds a put that point lookups in this buffer will not find, which saves the cost of indexing
   * the key. The key must be new, and its column family must not be included in the state digest.
   */
  void append(ColumnFamily columnFamily, Bytes key, Bytes value) {
    count(key.size() + value.size());
    if (appendCount == appended.length) {
      appended = Arrays.copyOf(appended, 2 * appendCount);
    }
    appended[appendCount++] = operations.put(columnFamily, key, value);
  }

  private void count(int addedBytes) {
    records++;
    bytes += addedBytes;
  }

  private void indexWrite(ColumnFamily columnFamily, Bytes key, long handle) {
    int hash = hash(columnFamily, key);
    int slot = find(columnFamily, key, hash);
    if (index[slot] != 0) {
      latestWrites[number(index[slot])] = handle;
      return;
    }
    updateCommonPrefix(columnFamily, key);
    if (keyCount == latestWrites.length) {
      latestWrites = Arrays.copyOf(latestWrites, 2 * keyCount);
    }
    latestWrites[keyCount++] = handle;
    index[slot] = (long) hash << Integer.SIZE | keyCount;
    if (2 * keyCount > index.length) {
      rehash();
    }
  }

  private void updateCommonPrefix(ColumnFamily columnFamily, Bytes key) {
    int tag = columnFamily.tag();
    Bytes firstKey = firstKeys[tag];
    if (firstKey == null) {
      firstKeys[tag] = key;
      commonPrefixLengths[tag] = key.size();
    } else {
      int mismatch = Arrays.mismatch(firstKey.array(), key.array());
      commonPrefixLengths[tag] =
          Math.min(commonPrefixLengths[tag], mismatch < 0 ? key.size() : mismatch);
    }
  }

  /** Doubles the size of the hash table and rehashes its entries. */
  private void rehash() {
    long[] old = index;
    index = new long[2 * old.length];
    for (long entry : old) {
      if (entry != 0) {
        int slot = (int) (entry >>> Integer.SIZE) & (index.length - 1);
        while (index[slot] != 0) {
          slot = (slot + 1) & (index.length - 1);
        }
        index[slot] = entry;
      }
    }
  }

  /**
   * Returns the hash table slot that contains the key, or the empty slot where the key would be
   * inserted.
   */
  private int find(ColumnFamily columnFamily, Bytes key, int hash) {
    int slot = hash & (index.length - 1);
    while (index[slot] != 0
        && !((int) (index[slot] >>> Integer.SIZE) == hash
            && operations.hasKey(latestWrites[number(index[slot])], columnFamily, key))) {
      slot = (slot + 1) & (index.length - 1);
    }
    return slot;
  }

  private static int number(long entry) {
    return (int) entry - 1;
  }

  private static int hash(ColumnFamily columnFamily, Bytes key) {
    return RecordHasher.hash32(key) + columnFamily.tag();
  }

  /**
   * Returns the total size of all buffered keys and values, including those that were later
   * overwritten.
   */
  long bytes() {
    return bytes;
  }

  /**
   * Returns the number of keys put minus the number of keys deleted. This is only an estimate of
   * the growth, because most keys may have existed before.
   */
  long newRecords(ColumnFamily columnFamily) {
    long balance = 0;
    for (int i = 0; i < keyCount; i++) {
      if (operations.columnFamily(latestWrites[i]) == columnFamily) {
        balance += operations.value(latestWrites[i]) == null ? -1 : 1;
      }
    }
    return balance;
  }

  boolean isEmpty() {
    return records == 0;
  }

  boolean isFull() {
    return records >= MAX_RECORDS || bytes >= MAX_BYTES;
  }

  /**
   * Returns the latest buffered write of a key, or null if there is none. Does not find records
   * that were added with {@link #append}.
   */
  @Nullable Found find(ColumnFamily columnFamily, Bytes key) {
    long entry = index[find(columnFamily, key, hash(columnFamily, key))];
    return entry == 0 ? null : new Found(operations.value(latestWrites[number(entry)]));
  }

  /** Returns the buffered writes as one serialized RocksDB batch, approximately sorted by key. */
  byte[] toWriteBatch() {
    long[] sortKeys = new long[keyCount];
    int numberBits = Integer.SIZE - Integer.numberOfLeadingZeros(keyCount);
    for (int i = 0; i < keyCount; i++) {
      sortKeys[i] = sortKey(latestWrites[i], numberBits) | i;
    }
    Arrays.sort(sortKeys);
    // Write the appended (unindexed) records first, because a later log entry may have deleted one
    // of them.
    long[] handles = Arrays.copyOf(appended, appendCount + keyCount);
    for (int i = 0; i < keyCount; i++) {
      handles[appendCount + i] = latestWrites[(int) (sortKeys[i] & ((1L << numberBits) - 1))];
    }
    return operations.toByteArray(handles);
  }

  /**
   * Returns a 64-bit sort key with the layout {@code 0:1 family:4 key:59-n 0:n}, where n is {@code
   * numberBits}. The key bits start at the first byte in which the column family's keys differ.
   * Keys that agree in these bits may be sorted in either order.
   */
  private long sortKey(long handle, int numberBits) {
    byte columnFamily = operations.columnFamily(handle).tag();
    long key = operations.keyPart(handle, commonPrefixLengths[columnFamily]);
    return (long) columnFamily << (Long.SIZE - 1 - FAMILY_BITS)
        | key >>> (1 + FAMILY_BITS + numberBits) << numberBits;
  }

  void clear() {
    operations.clear();
    // Release the extra memory if a large log entry made the arrays grow.
    if (keyCount > MAX_RECORDS) {
      latestWrites = new long[MAX_RECORDS];
      index = new long[2 * MAX_RECORDS];
    } else {
      Arrays.fill(index, 0);
    }
    keyCount = 0;
    appendCount = 0;
    Arrays.fill(firstKeys, null);
    records = 0;
    bytes = 0;
  }
}
