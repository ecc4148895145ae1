package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the keys that a log entry has read or written in one column family. Lookups use a hash
 * map, because an entry does hundreds of lookups and rarely scans. A sorted view is built only when
 * a scan needs it.
 */
final class BatchIndex {
  private final Map<Bytes, Slot> byKey = new LinkedHashMap<>();

  /**
   * The sorted view, or null until the first scan. Once built, it is kept up to date, because an
   * entry may scan once for every lease that it removes. The caller must not write during a scan.
   */
  private @Nullable NavigableMap<Bytes, Slot> sorted;

  /** Tracks one key that the current log entry has read or written. */
  static final class Slot {
    final Bytes key;
    boolean baseKnown;

    /** The record's hash before the current log entry, or null if the record did not exist. */
    @Nullable Hash128 base;

    boolean written;

    @Nullable Bytes value;

    /** The hash of the new record, or null if it has not been computed yet. */
    @Nullable Hash128 hash;

    /** The number of the last savepoint that has saved this slot. */
    int savepoint;

    private Slot(Bytes key) {
      this.key = key;
    }

    /**
     * Returns whether the write has no net effect, because the key did not exist before the entry
     * and does not exist after it.
     */
    boolean isNoOp() {
      return written && value == null && baseKnown && base == null;
    }
  }

  @Nullable Slot find(Bytes key) {
    return byKey.get(key);
  }

  Slot getOrCreate(Bytes key) {
    Slot slot = byKey.get(key);
    if (slot == null) {
      slot = new Slot(key);
      byKey.put(key, slot);
      if (sorted != null) {
        sorted.put(key, slot);
      }
    }
    return slot;
  }

  /** Returns all slots in the order in which the entry first accessed them. */
  Collection<Slot> all() {
    return byKey.values();
  }

  NavigableMap<Bytes, Slot> sorted() {
    NavigableMap<Bytes, Slot> order = sorted;
    if (order == null) {
      order = new TreeMap<>(byKey);
      sorted = order;
    }
    return order;
  }
}
