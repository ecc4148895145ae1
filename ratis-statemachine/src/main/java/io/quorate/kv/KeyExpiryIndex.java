package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Orders the keys that have a time to live by their expiration time.
 *
 * <p>The index also stores a lower bound on these times, which puts lower and {@link #due} raises.
 * Finding the exact minimum after every entry would scan the tombstones that overwritten keys leave
 * behind. For the same reason, {@link #due} looks only a short time ahead, and a count shows when
 * no keys remain. The bound decides how much work a write does, so it is part of the replicated
 * state.
 *
 * <p>If a batch fails to be written, replace this instance. Used only by the apply thread.
 */
public final class KeyExpiryIndex {
  private static final long NEVER = Long.MAX_VALUE;

  /**
   * How far {@link #due} scans beyond the current time. Keys that are rewritten often leave a
   * tombstone for each write until their expiration time, and the work limit cannot count those.
   */
  private static final long LOOKAHEAD_MS = 1_000;

  private long nextMs = NEVER;
  private long size;
  private long storedNextMs;
  private long storedSize;

  public KeyExpiryIndex(StateReader state) {
    Bytes stored = state.get(ColumnFamily.META, Keyspace.NEXT_KEY_EXPIRY_KEY);
    if (stored != null) {
      nextMs = BigEndianLongs.get(stored.array(), 0);
      size = BigEndianLongs.get(stored.array(), 8);
    }
    storedNextMs = nextMs;
    storedSize = size;
  }

  /** Returns a cluster time before which no key expires, or {@code Long.MAX_VALUE}. */
  public long nextMs() {
    return nextMs;
  }

  void add(KeyValue record, Batch batch) {
    if (record.hasTtl()) {
      batch.putNew(ColumnFamily.LEASE, indexKey(record, batch), Bytes.EMPTY);
      nextMs = Math.min(nextMs, batch.timeMs() + record.ttlMs());
      count(1, batch);
    }
  }

  void remove(KeyValue record, Batch batch) {
    if (record.hasTtl()) {
      Bytes key = indexKey(record, batch);
      batch.delete(
          ColumnFamily.LEASE,
          key,
          batch.hasher().compute(ColumnFamily.LEASE, key, Bytes.EMPTY.array()));
      count(-1, batch);
    }
  }

  private void count(int added, Batch batch) {
    size += added;
    batch.onRollBack(() -> size -= added);
  }

  private static Bytes indexKey(KeyValue record, Batch batch) {
    return Keyspace.keyExpiry(batch.timeMs() + record.ttlMs(), record.key());
  }

  /**
   * Returns up to {@code limit} expired keys, earliest first, and raises the lower bound to the
   * first key that is not returned, or to the end of the scan. The caller must delete or {@link
   * #postpone} each of them.
   */
  List<Bytes> due(int limit, Batch batch) {
    var keys = new ArrayList<Bytes>();
    if (nextMs > batch.timeMs()) {
      return keys;
    }
    Bytes start = Keyspace.keyExpiry(nextMs, Bytes.EMPTY);
    nextMs = batch.timeMs() + LOOKAHEAD_MS;
    batch.scan(
        ColumnFamily.LEASE,
        start,
        Keyspace.keyExpiry(nextMs, Bytes.EMPTY),
        (key, _) -> {
          long expiresMs = Keyspace.firstNumber(key);
          if (expiresMs > batch.timeMs() || keys.size() >= limit) {
            nextMs = expiresMs;
            return false;
          }
          return keys.add(Keyspace.userKey(key));
        });
    return keys;
  }

  /** Leaves a key that {@link #due} returned, and all keys after it, to a later command. */
  void postpone(KeyValue record, Batch batch) {
    nextMs = batch.timeMs() + record.ttlMs();
  }

  /** Stores the lower bound and the count. Must be called after the entry's last command. */
  public void endEntry(Batch batch) {
    if (size == 0) {
      nextMs = NEVER;
    }
    if (nextMs != storedNextMs || size != storedSize) {
      batch.put(
          ColumnFamily.META,
          Keyspace.NEXT_KEY_EXPIRY_KEY,
          Bytes.wrap(ByteBuffer.allocate(16).putLong(nextMs).putLong(size).array()));
      storedNextMs = nextMs;
      storedSize = size;
    }
  }
}
