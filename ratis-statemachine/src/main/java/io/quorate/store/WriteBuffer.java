package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the last entries wrote and RocksDB has not been given yet. It gets several entries as one
 * batch: a memtable takes thousands of keys in their order in half the time of as many that come
 * from everywhere, and what each entry writes anew, such as the applied position, is written once.
 *
 * <p>All of it is in a few arrays that are used again and again. As objects, records that wait for
 * some milliseconds would be copied by each collection of the young generation.
 *
 * <p>Used by one thread at a time.
 */
final class WriteBuffer {
  /** A reader may have to wait until as many are written: some 6 ms. */
  static final int MOST_RECORDS = 8192;

  private static final long MOST_BYTES = 4 << 20;

  /** Enough for the tag of each {@link ColumnFamily}. */
  private static final int SPACE_BITS = 4;

  /** All that came, in the order in which it came. */
  private final WriteBatchWriter operations;

  /** Places in {@link #operations} of the last operation of each key that was written. */
  private long[] written = new long[MOST_RECORDS];

  private int keys;

  /** By hash: 0, or {@code hash:32 number:32} of a key in {@link #written}, counted from 1. */
  private long[] index = new long[2 * MOST_RECORDS];

  private long[] appended = new long[16];
  private int appends;

  /** By a space's tag: the first key that was written, and how many bytes all have in common. */
  private final @Nullable Bytes[] first = new Bytes[1 << SPACE_BITS];

  private final int[] common = new int[1 << SPACE_BITS];
  private long records;
  private long bytes;

  /** What became of a record; null = it was deleted. */
  record Found(@Nullable Bytes value) {}

  /**
   * @param families RocksDB's id of each space's column family
   */
  WriteBuffer(Map<ColumnFamily, Integer> families) {
    this.operations = new WriteBatchWriter(families);
  }

  void put(ColumnFamily space, Bytes key, Bytes value) {
    count(key.size() + value.size());
    written(space, key, operations.put(space, key, value));
  }

  void delete(ColumnFamily space, Bytes key) {
    count(key.size());
    written(space, key, operations.delete(space, key));
  }

  /** Of a key that nobody has written, in a space that is not digested. */
  void append(ColumnFamily space, Bytes key, Bytes value) {
    count(key.size() + value.size());
    if (appends == appended.length) {
      appended = Arrays.copyOf(appended, 2 * appends);
    }
    appended[appends++] = operations.put(space, key, value);
  }

  private void count(int more) {
    records++;
    bytes += more;
  }

  private void written(ColumnFamily space, Bytes key, long place) {
    int hash = hash(space, key);
    int at = find(space, key, hash);
    if (index[at] != 0) {
      written[number(index[at])] = place;
      return;
    }
    learn(space, key);
    if (keys == written.length) {
      written = Arrays.copyOf(written, 2 * keys);
    }
    written[keys++] = place;
    index[at] = (long) hash << Integer.SIZE | keys;
    if (2 * keys > index.length) {
      spread();
    }
  }

  private void learn(ColumnFamily space, Bytes key) {
    int of = space.tag();
    Bytes one = first[of];
    if (one == null) {
      first[of] = key;
      common[of] = key.size();
    } else {
      int differs = Arrays.mismatch(one.array(), key.array());
      common[of] = Math.min(common[of], differs < 0 ? key.size() : differs);
    }
  }

  /** Makes room in the index. */
  private void spread() {
    long[] old = index;
    index = new long[2 * old.length];
    for (long entry : old) {
      if (entry != 0) {
        int at = (int) (entry >>> Integer.SIZE) & (index.length - 1);
        while (index[at] != 0) {
          at = (at + 1) & (index.length - 1);
        }
        index[at] = entry;
      }
    }
  }

  /** Where the key is in the index, or would be. */
  private int find(ColumnFamily space, Bytes key, int hash) {
    int at = hash & (index.length - 1);
    while (index[at] != 0
        && !((int) (index[at] >>> Integer.SIZE) == hash
            && operations.isOf(written[number(index[at])], space, key))) {
      at = (at + 1) & (index.length - 1);
    }
    return at;
  }

  private static int number(long entry) {
    return (int) entry - 1;
  }

  private static int hash(ColumnFamily space, Bytes key) {
    return RecordHasher.hash32(key) + space.tag();
  }

  /** Of all keys and values that came, those included that were written again since. */
  long bytes() {
    return bytes;
  }

  /** Less those that are deleted; roughly, since most may have been there before. */
  long newRecords(ColumnFamily space) {
    long balance = 0;
    for (int i = 0; i < keys; i++) {
      if (operations.space(written[i]) == space) {
        balance += operations.value(written[i]) == null ? -1 : 1;
      }
    }
    return balance;
  }

  boolean isEmpty() {
    return records == 0;
  }

  boolean isFull() {
    return records >= MOST_RECORDS || bytes >= MOST_BYTES;
  }

  /** The record of a digested space; null = it is not in here. */
  @Nullable Found find(ColumnFamily space, Bytes key) {
    long entry = index[find(space, key, hash(space, key))];
    return entry == 0 ? null : new Found(operations.value(written[number(entry)]));
  }

  /** Everything as one batch of RocksDB, nearly in the order of the keys. */
  byte[] toWriteBatch() {
    long[] ranks = new long[keys];
    int numberBits = Integer.SIZE - Integer.numberOfLeadingZeros(keys);
    for (int i = 0; i < keys; i++) {
      ranks[i] = rank(written[i], numberBits) | i;
    }
    Arrays.sort(ranks);
    // Appends first: a later entry may have deleted the record.
    long[] places = Arrays.copyOf(appended, appends + keys);
    for (int i = 0; i < keys; i++) {
      places[appends + i] = written[(int) (ranks[i] & ((1L << numberBits) - 1))];
    }
    return operations.toByteArray(places);
  }

  /**
   * {@code 0:1 space:4 key:59-n 0:n}: of the key as many bits as there is room for, from the first
   * byte on in which keys of the space differ. Two that agree in them may come in either order.
   */
  private long rank(long place, int numberBits) {
    byte space = operations.space(place).tag();
    long key = operations.keyPart(place, common[space]);
    return (long) space << (Long.SIZE - 1 - SPACE_BITS)
        | key >>> (1 + SPACE_BITS + numberBits) << numberBits;
  }

  void clear() {
    operations.clear();
    if (keys > MOST_RECORDS) { // after a large entry
      written = new long[MOST_RECORDS];
      index = new long[2 * MOST_RECORDS];
    } else {
      Arrays.fill(index, 0);
    }
    keys = 0;
    appends = 0;
    Arrays.fill(first, null);
    records = 0;
    bytes = 0;
  }
}
