package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;

/**
 * A point-in-time view of the store, unaffected by later writes. Not thread-safe, except that any
 * thread may close it. After the snapshot or the store is closed, reads throw {@link
 * StateReplacedException}.
 */
public final class Snapshot implements StateReader, AutoCloseable {
  private final RocksStore store;
  private final org.rocksdb.Snapshot pinned;
  private final ReadOptions options;

  /**
   * Whether the native resources have been released. Written while holding this object's monitor,
   * so that they are never freed during a read.
   */
  private volatile boolean freed;

  Snapshot(RocksStore store, org.rocksdb.Snapshot pinned) {
    this.store = store;
    this.pinned = pinned;
    this.options = new ReadOptions().setSnapshot(pinned);
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    return store.use(
        "reading",
        db -> {
          synchronized (this) {
            checkOpen();
            return store.get(columnFamily, key, options);
          }
        });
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
    return store.use(
        "reading",
        db -> {
          synchronized (this) {
            checkOpen();
            return store.getAll(columnFamily, keys, options);
          }
        });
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
    store.use(
        "scanning",
        db -> {
          synchronized (this) {
            checkOpen();
            store.scan(columnFamily, start, end, pinned, fillCache, descending, visitor);
            return null;
          }
        });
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
      options.close();
      db.releaseSnapshot(pinned);
      pinned.close();
    }
  }

  @Override
  public void close() {
    store.release(this);
  }
}
