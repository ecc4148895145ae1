package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.ColumnFamily;
import io.quorate.store.StateReader;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Supplies the keys for range reads and comparisons, from a snapshot or from a write's batch. */
public class KeySource {
  /** A record that is decoded on demand. Valid only during the call to the visitor. */
  @FunctionalInterface
  public interface Row {
    /** Returns the record. Its value may be missing unless {@code needsValue} is true. */
    KeyValue load(boolean needsValue);
  }

  final StateReader state;
  private final long timeMs;
  private final Function<Bytes, @Nullable KeyValue> lookup;

  /**
   * Creates a source for a state whose cluster time is {@code timeMs}.
   *
   * @param lookup reads a single key of that state, which is much cheaper than a scan
   */
  public KeySource(StateReader state, long timeMs, Function<Bytes, @Nullable KeyValue> lookup) {
    this.state = state;
    this.timeMs = timeMs;
    this.lookup = lookup;
  }

  /** Returns whether {@code start} is the only possible key in [start, end). */
  public static boolean isSingleKey(Bytes start, Bytes end) {
    return end.size() == start.size() + 1
        && end.array()[start.size()] == 0
        && end.startsWith(start);
  }

  public final @Nullable KeyValue get(Bytes key) {
    KeyValue record = lookup.apply(key);
    state.reserveTransient(record == null ? 0 : record.value().size());
    return record;
  }

  /** Visits the keys in [start, end) until the visitor returns false. An empty end is no bound. */
  public final void visit(Bytes start, Bytes end, boolean descending, Predicate<Row> visitor) {
    if (isSingleKey(start, end)) {
      KeyValue record = get(start);
      var _ = record != null && visitor.test(_ -> record);
    } else if (end.isEmpty() || start.compareTo(end) < 0) {
      scan(start, end, descending, visitor);
    }
  }

  /** Returns whether a write has reached its work limit, so that visits may have missed keys. */
  public boolean isExhausted() {
    return false;
  }

  void scan(Bytes start, Bytes end, boolean descending, Predicate<Row> visitor) {
    StateReader.Scanner scanner = descending ? state::scanDescending : state::scan;
    scanner.scan(
        ColumnFamily.KV,
        start,
        end,
        (key, stored) -> {
          state.reserveTransient(stored.size());
          return visitor.test(needsValue ->
              needsValue
                  ? KvRecord.decode(key, stored.bytes(), timeMs)
                  : KvRecord.withoutValue(key, stored.head(KvRecord.HEADER), timeMs));
        });
  }
}
