package io.quorate.store;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.quorate.command.Bytes;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the key ranges in which a scan found only tombstones, so that later scans seek past
 * them. Tombstones differ between nodes, so the {@link WorkBudget} cannot count them, and one
 * transaction could otherwise pass the same millions of them hundreds of times.
 *
 * <p>A scan returns the same records whatever is remembered. Only used by the apply thread.
 */
public final class EmptyRanges {
  /** The cost of a scan, in tombstones, from which its range is remembered. */
  private static final int MIN_COST = 1000;

  /** The cost of a seek or of a returned record, in tombstones. */
  private static final int SEEK_COST = 10;

  /** The number of ranges in a column family above which they are forgotten after an entry. */
  private static final int MAX_RANGES = 1024;

  /** The number of keys after which a scan is restarted, because it keeps them in memory. */
  private static final int MAX_KEYS = 512;

  /** The size of the added bounds after which all ranges are forgotten, even within an entry. */
  private static final int MAX_ADDED_BYTES = 8 << 20;

  private final Map<ColumnFamily, RangeSet<Bytes>> ranges = new EnumMap<>(ColumnFamily.class);
  private long addedBytes;

  /** Scans the latest state like {@link StateReader#scan}, in either direction. */
  void scan(
      RocksStore store,
      ColumnFamily columnFamily,
      Bytes start,
      Bytes end,
      boolean descending,
      StateReader.Visitor visitor) {
    if (!columnFamily.digested()) {
      // These records are also written outside of entries, and clients cannot choose their ranges.
      var _ = store.scanLatest(columnFamily, start, end, descending, visitor);
      return;
    }
    for (Range<Bytes> rest = range(start, end); rest != null; ) {
      rest = scanPart(store, columnFamily, rest, descending, visitor);
    }
  }

  /** Returns the range from a key to an exclusive end, which is empty if there is no bound. */
  static Range<Bytes> range(Bytes start, Bytes end) {
    return end.isEmpty() ? Range.atLeast(start) : Range.closedOpen(start, end);
  }

  static Bytes end(Range<Bytes> range) {
    return range.hasUpperBound() ? range.upperEndpoint() : Bytes.EMPTY;
  }

  /** Visits up to {@link #MAX_KEYS} records, and returns the range that remains to be scanned. */
  private @Nullable Range<Bytes> scanPart(
      RocksStore store,
      ColumnFamily columnFamily,
      Range<Bytes> wanted,
      boolean descending,
      StateReader.Visitor visitor) {
    if (addedBytes > MAX_ADDED_BYTES) {
      ranges.clear();
      addedBytes = 0;
    }
    RangeSet<Bytes> empty = ranges.computeIfAbsent(columnFamily, _ -> TreeRangeSet.create());
    Range<Bytes> scanned = wanted;
    Range<Bytes> rest = null;
    RangeSet<Bytes> parts = empty.complement().subRangeSet(scanned);
    List<Bytes> keys = new ArrayList<>();
    boolean[] wantsMore = {true};
    StateReader.Visitor recorder =
        (key, value) -> {
          keys.add(key);
          wantsMore[0] = visitor.visit(key, value);
          return wantsMore[0] && keys.size() < MAX_KEYS;
        };
    long cost = 0;
    for (Range<Bytes> part : descending ? parts.asDescendingSetOfRanges() : parts.asRanges()) {
      cost +=
          SEEK_COST
              + store.scanLatest(
                  columnFamily, part.lowerEndpoint(), end(part), descending, recorder);
      if (!wantsMore[0] || keys.size() == MAX_KEYS) {
        Bytes last = keys.getLast();
        scanned = scanned.intersection(descending ? Range.atLeast(last) : Range.lessThan(last));
        rest =
            wanted.intersection(
                descending ? Range.lessThan(last) : Range.atLeast(last.successor()));
        break;
      }
    }
    if (cost >= MIN_COST + 2L * SEEK_COST * keys.size()) {
      empty.add(scanned);
      addedBytes +=
          WorkBudget.RECORD_HEAP_BYTES + scanned.lowerEndpoint().size() + end(scanned).size();
      keys.forEach(key -> exclude(empty, key));
    }
    return wantsMore[0] ? rest : null;
  }

  /** Accounts for the keys that an entry has stored. Must be called before the next scan. */
  public void update(Batch batch) {
    ranges.values().removeIf(empty -> empty.isEmpty() || empty.asRanges().size() > MAX_RANGES);
    ranges.forEach((columnFamily, empty) ->
        batch.forEachWrite(
            columnFamily,
            (key, value) -> {
              if (value != null) {
                exclude(empty, key);
              }
            }));
  }

  private void exclude(RangeSet<Bytes> empty, Bytes key) {
    if (empty.contains(key)) {
      addedBytes += WorkBudget.RECORD_HEAP_BYTES + 2L * key.size();
      empty.remove(Range.closedOpen(key, key.successor()));
    }
  }
}
