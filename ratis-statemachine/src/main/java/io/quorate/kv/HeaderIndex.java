package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/*
 * The index is partial, and has one invariant: if it has an entry for a key, that entry matches the
 * key's record. A key without an entry is looked up in the records. The index therefore never has
 * to be built. It starts empty, and gains an entry whenever a key is written.
 */

/**
 * An on-disk index from keys to record headers. A put needs the header of the record that it
 * replaces. In a large store, reading it from this index is cheaper than reading the record,
 * because the index is a fraction of the size. See docs/design/write-path.md.
 *
 * <p>The index is local to a node and is not covered by the digest. It never affects the result of
 * a command. An instance is used only by the apply thread.
 */
public final class HeaderIndex {
  /** The size of the largest record that is not indexed, because reading it costs little more. */
  private static final int MAX_UNINDEXED_BYTES = KvRecord.HEADER + 64;

  /** The number of index entries that {@link #verify} keeps in memory. */
  private static final int VERIFY_PAGE_ENTRIES = 4096;

  private final RocksStore store;
  private boolean enabled;

  /** Whether the store records that the index is enabled. */
  private boolean recorded;

  private HeaderIndex(RocksStore store, boolean enabled) {
    this.store = store;
    this.enabled = enabled;
    this.recorded = enabled;
  }

  public static HeaderIndex open(RocksStore store) {
    return new HeaderIndex(store, store.get(ColumnFamily.META, Keyspace.HEADER_INDEX_KEY) != null);
  }

  /** Starts to index the keys that are written, and keeps doing so after a restart. */
  public void enable() {
    enabled = true;
  }

  /**
   * Returns the header that a key had before the current entry, or null if the key is not indexed.
   */
  @Nullable RecordHeader find(Bytes key) {
    // Bypass the batch, which would count the read as work. Nodes have different indexes.
    Bytes entry = enabled ? store.get(ColumnFamily.HEADER, key) : null;
    return entry == null ? null : RecordHeader.decode(entry);
  }

  /**
   * Adds the index changes for the batch's keys to the batch. Must be called after the entry's last
   * command.
   */
  public void update(Batch batch) {
    if (enabled) {
      batch.forEachWrite(ColumnFamily.KV, (key, record) -> update(batch, key, record));
      if (!recorded) {
        batch.put(ColumnFamily.META, Keyspace.HEADER_INDEX_KEY, Bytes.EMPTY);
        recorded = true;
      }
    }
  }

  private void update(Batch batch, Bytes key, @Nullable Bytes record) {
    if (record != null && record.size() > MAX_UNINDEXED_BYTES) {
      batch.put(ColumnFamily.HEADER, key, RecordHeader.encode(record, record.size()));
    } else if (record == null || find(key) != null) {
      batch.delete(ColumnFamily.HEADER, key);
    }
  }

  /**
   * Compares the index entries in [start, end) with their records. An empty end means no upper
   * bound.
   *
   * @param state scans a state that does not change during the call
   * @throws CorruptStateException if an entry differs from its record, or has no record
   */
  public static void verify(StateReader.Scanner state, Bytes start, Bytes end) {
    Bytes from = start;
    while (true) {
      var page = new TreeMap<Bytes, Bytes>();
      state.scan(
          ColumnFamily.HEADER,
          from,
          end,
          (key, entry) -> {
            page.put(key, entry.bytes());
            return page.size() < VERIFY_PAGE_ENTRIES;
          });
      if (page.isEmpty()) {
        return;
      }
      from = page.lastKey().concat(Bytes.wrap(new byte[1]));
      verify(state, page, from);
    }
  }

  private static void verify(
      StateReader.Scanner state, NavigableMap<Bytes, Bytes> unmatched, Bytes end) {
    state.scan(
        ColumnFamily.KV,
        unmatched.firstKey(),
        end,
        (key, record) -> {
          if (record.size() > MAX_UNINDEXED_BYTES) {
            unmatched.remove(key, RecordHeader.encode(record.head(KvRecord.HEADER), record.size()));
          }
          return true;
        });
    if (!unmatched.isEmpty()) {
      throw new CorruptStateException(
          "the header index does not match the records: at least %d of its entries are wrong"
              .formatted(unmatched.size()));
    }
  }
}
