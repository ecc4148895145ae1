package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Snapshot;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads single keys and key ranges. */
public final class KvQuery {
  /**
   * The number of keys per multi-get, equal to RocksDB's internal batch size. Larger batches would
   * only keep more copies of values in memory.
   */
  private static final int MULTI_GET_KEYS = 32;

  private KvQuery() {}

  public static Optional<KeyValue> get(StateReader state, long timeMs, Bytes key) {
    return decodeIfPresent(key, state.get(ColumnFamily.KV, key), timeMs);
  }

  /**
   * Reads several keys from a snapshot and returns the results in the order of the keys.
   *
   * @param index the index of the last log entry included in the snapshot
   * @param timeMs the cluster time of that entry
   * @param cache the read cache, which is consulted first and populated on a miss
   */
  public static List<Optional<KeyValue>> getAll(
      Snapshot state, long index, long timeMs, KvCache cache, List<Bytes> keys) {
    state.checkOpen();
    var results = new ArrayList<Optional<KeyValue>>(keys.size());
    var misses = new ArrayList<Integer>();
    for (Bytes key : keys) {
      Bytes cached = cache.find(key, index, state.maxCachedBytes());
      if (cached == null) {
        misses.add(results.size());
      }
      results.add(decodeIfPresent(key, cached, timeMs));
    }
    for (int from = 0; from < misses.size(); from += MULTI_GET_KEYS) {
      List<Integer> positions =
          misses.subList(from, Math.min(misses.size(), from + MULTI_GET_KEYS));
      List<@Nullable Bytes> stored =
          state.getAll(ColumnFamily.KV, positions.stream().map(keys::get).toList());
      for (int i = 0; i < positions.size(); i++) {
        Bytes key = keys.get(positions.get(i));
        // Release each stored value as soon as it is copied, since each can be as large as 1.5 MiB.
        Bytes record = stored.set(i, null);
        if (record != null) {
          cache.admit(key, record, index);
        }
        results.set(positions.get(i), decodeIfPresent(key, record, timeMs));
      }
    }
    return results;
  }

  /** Reads one key from a snapshot at the given log index, using the read cache. */
  public static Optional<KeyValue> get(
      Snapshot state, long index, long timeMs, KvCache cache, Bytes key) {
    state.checkOpen();
    Bytes record = cache.find(key, index, state.maxCachedBytes());
    if (record == null) {
      record = state.get(ColumnFamily.KV, key);
      if (record != null) {
        cache.admit(key, record, index);
      }
    }
    return decodeIfPresent(key, record, timeMs);
  }

  private static Optional<KeyValue> decodeIfPresent(
      Bytes key, @Nullable Bytes stored, long timeMs) {
    return stored == null ? Optional.empty() : Optional.of(KvRecord.decode(key, stored, timeMs));
  }

  /** Returns the record of a key with its value left empty. */
  static Optional<KeyValue> header(StateReader state, long timeMs, Bytes key) {
    Bytes stored = state.get(ColumnFamily.KV, key);
    return stored == null
        ? Optional.empty()
        : Optional.of(KvRecord.withoutValue(key, stored, timeMs));
  }

  /**
   * Returns the first records in [start, end). An empty {@code end} means no upper bound.
   *
   * @param scanner visits the records of the state, and determines their order
   * @param limit the maximum number of records; 0 means no limit
   * @param byteBudget a soft size limit; the scan stops after the record that reaches it, so it
   *     always makes progress
   * @param keysOnly whether to return the records with empty values
   */
  public static RangeScanPage scan(
      StateReader state,
      StateReader.Scanner scanner,
      long timeMs,
      Bytes start,
      Bytes end,
      int limit,
      long byteBudget,
      boolean keysOnly) {
    var slice =
        new Slice(state, timeMs, limit == 0 ? Integer.MAX_VALUE : limit, byteBudget, keysOnly);
    scanner.scan(ColumnFamily.KV, start, end, slice);
    return new RangeScanPage(slice.records, slice.omittedBytes, slice.resume);
  }

  /** Visits the keys in [start, end) with their sizes, without copying the values. */
  public static void sizes(
      StateReader.Scanner scanner, Bytes start, Bytes end, StateReader.SizeVisitor visitor) {
    scanner.scan(
        ColumnFamily.KV,
        start,
        end,
        (key, value) -> visitor.visit(key, (long) key.size() + value.size() - KvRecord.HEADER));
  }

  private static final class Slice implements StateReader.Visitor {
    /** The estimated heap overhead of a record and its protobuf message, in bytes. */
    private static final int RECORD_OVERHEAD = 256;

    private final StateReader state;
    private final long timeMs;
    private final int limit;
    private final boolean keysOnly;
    private long bytesLeft;
    private final ArrayList<KeyValue> records = new ArrayList<>();
    private final List<Integer> omittedBytes = new ArrayList<>();
    private Bytes resume = Bytes.EMPTY;

    Slice(StateReader state, long timeMs, int limit, long byteBudget, boolean keysOnly) {
      this.state = state;
      this.timeMs = timeMs;
      this.limit = limit;
      this.bytesLeft = byteBudget;
      this.keysOnly = keysOnly;
    }

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      if (records.size() >= limit || (bytesLeft <= 0 && !records.isEmpty())) {
        resume = key;
        return false;
      }
      KeyValue record =
          keysOnly
              ? KvRecord.withoutValue(key, value.head(KvRecord.HEADER), timeMs)
              : KvRecord.decode(key, value.bytes(), timeMs);
      state.retain(RECORD_OVERHEAD + 2L * (key.size() + record.value().size()));
      records.add(record);
      if (keysOnly) {
        omittedBytes.add(value.size() - KvRecord.HEADER);
      }
      bytesLeft -= key.size() + record.value().size();
      return true;
    }
  }
}
