package io.quorate.store;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.quorate.command.Bytes;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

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

  private static final Bytes ZERO = Bytes.wrap(new byte[1]);

  private final Map<ColumnFamily, RangeSet<Bytes>> ranges = new EnumMap<>(ColumnFamily.class);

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
    RangeSet<Bytes> empty = ranges.computeIfAbsent(columnFamily, _ -> TreeRangeSet.create());
    Range<Bytes> scanned = end.isEmpty() ? Range.atLeast(start) : Range.closedOpen(start, end);
    RangeSet<Bytes> parts = empty.complement().subRangeSet(scanned);
    List<Bytes> keys = new ArrayList<>();
    boolean[] wantsMore = {true};
    StateReader.Visitor recorder =
        (key, value) -> {
          keys.add(key);
          wantsMore[0] = visitor.visit(key, value);
          return wantsMore[0];
        };
    long cost = 0;
    for (Range<Bytes> part : descending ? parts.asDescendingSetOfRanges() : parts.asRanges()) {
      Bytes to = part.hasUpperBound() ? part.upperEndpoint() : Bytes.EMPTY;
      cost +=
          SEEK_COST
              + store.scanLatest(columnFamily, part.lowerEndpoint(), to, descending, recorder);
      if (!wantsMore[0]) {
        Bytes last = keys.getLast();
        scanned = scanned.intersection(descending ? Range.atLeast(last) : Range.lessThan(last));
        break;
      }
    }
    if (cost >= MIN_COST + 2L * SEEK_COST * keys.size()) {
      empty.add(scanned);
      keys.forEach(key -> exclude(empty, key));
    }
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

  private static void exclude(RangeSet<Bytes> empty, Bytes key) {
    if (empty.contains(key)) {
      empty.remove(Range.closedOpen(key, key.concat(ZERO)));
    }
  }
}
