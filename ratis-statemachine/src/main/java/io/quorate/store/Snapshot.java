package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;

/**
 * A point-in-time view of the store, unaffected by later writes. Not thread-safe, except that any
 * thread may close it. After the snapshot or the store is closed, reads throw {@link
 * StateReplacedException}.
 */
public final class Snapshot implements StateReader, AutoCloseable {
  /** Keeps large records off the threads that must not block, which many requests share. */
  private static final int MAX_UNPINNED_BYTES = 4 << 10;

  private final RocksStore store;

  /** The native snapshot, or null if this object is {@link #unpinned}. */
  private final @Nullable Pin pin;

  private record Pin(org.rocksdb.Snapshot snapshot, ReadOptions options) {}

  /**
   * Whether the native resources have been released. Written while holding this object's monitor,
   * so that they are never freed during a read.
   */
  private volatile boolean freed;

  Snapshot(RocksStore store, org.rocksdb.@Nullable Snapshot pinned) {
    this.store = store;
    this.pin = pinned == null ? null : new Pin(pinned, new ReadOptions().setSnapshot(pinned));
  }

  /** Returns a snapshot that never blocks, because all reads throw {@link NotCachedException}. */
  public static Snapshot unpinned(RocksStore store) {
    return new Snapshot(store, null);
  }

  /** Returns the size of the largest cached record that may be copied instead of being read. */
  public int maxCachedBytes() {
    return pin == null ? MAX_UNPINNED_BYTES : Integer.MAX_VALUE;
  }

  private <T extends @Nullable Object> T read(String description, Function<Pin, T> operation) {
    if (pin == null) {
      throw new NotCachedException();
    }
    return store.use(
        description,
        _ -> {
          synchronized (this) {
            checkOpen();
            return operation.apply(pin);
          }
        });
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    return this.<@Nullable Bytes>read("reading", at -> store.get(columnFamily, key, at.options));
  }

  /**
   * Reads several records, more cheaply than separate calls to {@link #get} because block and
   * filter lookups are batched. All values are in memory at the same time, so the caller must limit
   * the number of keys.
   *
   * @return a mutable list of the values in the order of the keys, with null for each missing key
   */
  @Override
  public List<@Nullable Bytes> getAll(ColumnFamily columnFamily, List<Bytes> keys) {
    return read("reading", at -> store.getAll(columnFamily, keys, at.options));
  }

  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    scan(columnFamily, start, end, true, false, visitor);
  }

  /**
   * Scans a range without filling the block cache, so that blocks needed by other readers are not
   * evicted.
   */
  public void scanOnce(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    scan(columnFamily, start, end, false, false, visitor);
  }

  @Override
  public void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    scan(columnFamily, start, end, true, true, visitor);
  }

  private void scan(
      ColumnFamily columnFamily,
      Bytes start,
      Bytes end,
      boolean fillCache,
      boolean descending,
      Visitor visitor) {
    var _ =
        read(
            "scanning",
            at ->
                store.scan(columnFamily, start, end, at.snapshot, fillCache, descending, visitor));
  }

  /**
   * Checks that the snapshot is still open, for callers that can serve a request without reading
   * it.
   *
   * @throws StateReplacedException if the snapshot has been closed, or the store is closing
   */
  public void checkOpen() {
    if (freed || store.isClosing()) {
      throw new StateReplacedException("this view has been closed");
    }
  }

  /** Releases the native resources. Called exactly once, by the store. */
  void free(RocksDB db) {
    synchronized (this) {
      freed = true;
      Objects.requireNonNull(pin).options.close();
      db.releaseSnapshot(pin.snapshot);
      pin.snapshot.close();
    }
  }

  @Override
  public void close() {
    if (pin != null) {
      store.release(this);
    }
  }
}
