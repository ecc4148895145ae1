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

/** Reads of keys. */
public final class KvQuery {
  /** As many as RocksDB looks up together; more would only be more copies of values in memory. */
  private static final int AT_ONCE = 32;

  private KvQuery() {}

  public static Optional<KeyValue> get(StateReader state, Bytes key) {
    return found(key, state.get(ColumnFamily.KV, key));
  }

  /**
   * Of keys in the state after an entry, in their order.
   *
   * @param index of the entry
   * @param cache has or gets what is there
   */
  public static List<Optional<KeyValue>> getAll(
      Snapshot state, long index, KvCache cache, List<Bytes> keys) {
    state.checkOpen();
    var results = new ArrayList<Optional<KeyValue>>(keys.size());
    var unknown = new ArrayList<Integer>();
    for (Bytes key : keys) {
      Bytes known = cache.find(key, index);
      if (known == null) {
        unknown.add(results.size());
      }
      results.add(found(key, known));
    }
    for (int from = 0; from < unknown.size(); from += AT_ONCE) {
      List<Integer> places = unknown.subList(from, Math.min(unknown.size(), from + AT_ONCE));
      List<@Nullable Bytes> stored =
          state.getAll(ColumnFamily.KV, places.stream().map(keys::get).toList());
      for (int i = 0; i < places.size(); i++) {
        Bytes key = keys.get(places.get(i));
        // Each stored value is let go of once it is copied: there may be a mebibyte in each.
        Bytes record = stored.set(i, null);
        if (record != null) {
          cache.learn(key, record, index);
        }
        results.set(places.get(i), found(key, record));
      }
    }
    return results;
  }

  /** The same of one key. */
  public static Optional<KeyValue> get(Snapshot state, long index, KvCache cache, Bytes key) {
    state.checkOpen();
    Bytes record = cache.find(key, index);
    if (record == null) {
      record = state.get(ColumnFamily.KV, key);
      if (record != null) {
        cache.learn(key, record, index);
      }
    }
    return found(key, record);
  }

  private static Optional<KeyValue> found(Bytes key, @Nullable Bytes stored) {
    return stored == null ? Optional.empty() : Optional.of(KvRecord.decode(key, stored));
  }

  /** The record without its value, which comes empty. */
  static Optional<KeyValue> header(StateReader state, Bytes key) {
    Bytes stored = state.get(ColumnFamily.KV, key);
    return stored == null ? Optional.empty() : Optional.of(KvRecord.withoutValue(key, stored));
  }

  /**
   * The first keys of [start, end); an empty end means to the last key.
   *
   * @param limit most records; 0 = no limit
   * @param byteBudget stops after the record that reaches it, so that there is always progress
   * @param keysOnly records come with an empty value
   */
  public static ScanSlice scan(
      StateReader state, Bytes start, Bytes end, int limit, long byteBudget, boolean keysOnly) {
    var slice = new Slice(state, limit == 0 ? Integer.MAX_VALUE : limit, byteBudget, keysOnly);
    state.scan(ColumnFamily.KV, start, end, slice);
    return new ScanSlice(slice.records, slice.resume);
  }

  private static final class Slice implements StateReader.Visitor {
    /** Heap for the objects of a record and of its wire form. */
    private static final int RECORD_OVERHEAD = 256;

    private final StateReader state;
    private final int limit;
    private final boolean keysOnly;
    private long bytesLeft;
    private final ArrayList<KeyValue> records = new ArrayList<>();
    private Bytes resume = Bytes.EMPTY;

    Slice(StateReader state, int limit, long byteBudget, boolean keysOnly) {
      this.state = state;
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
              ? KvRecord.withoutValue(key, value.head(KvRecord.HEADER))
              : KvRecord.decode(key, value.bytes());
      state.retain(RECORD_OVERHEAD + 2L * (key.size() + record.value().size()));
      records.add(record);
      bytesLeft -= key.size() + record.value().size();
      return true;
    }
  }
}
