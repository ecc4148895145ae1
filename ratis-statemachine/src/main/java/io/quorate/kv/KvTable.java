package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.Result;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.DeletedRecordVersions;
import io.quorate.store.Hash128;
import io.quorate.store.StateReader;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies the key-value writes of one log entry. Used only by the apply thread.
 *
 * <p>A key's version is 1 when it is created and increases by one with every put. The exception is
 * a key that is deleted and recreated within one entry; see {@link DeletedRecordVersions}.
 */
public final class KvTable {
  private final Batch batch;
  private final KvHeaderCache headers;
  private final KvChangeListener effects;

  private final DeletedRecordVersions deletedVersions;

  /**
   * Creates a table for applying one log entry.
   *
   * @param headers the header cache, which the caller must update at the end of the entry
   */
  public KvTable(Batch batch, KvHeaderCache headers, KvChangeListener effects) {
    this.batch = batch;
    this.headers = headers;
    this.effects = effects;
    this.deletedVersions = new DeletedRecordVersions(batch);
  }

  public Result put(KvOperation.Put put) {
    KeyValue old = put.returnPrevious() ? get(put.key()) : withoutValue(put.key());
    if (!satisfies(put.precondition(), old)) {
      return preconditionFailed(put.key(), put.precondition(), old);
    }
    Result.Rejected unusable = put.leaseId() == 0 ? null : effects.checkAttach(put.leaseId());
    if (unusable != null) {
      return new Result.Rejected(unusable.reason(), unusable.message(), version(old));
    }
    var record =
        new KeyValue(
            put.key(),
            put.value(),
            1 + (old == null ? deletedVersions.of(put.key()) : old.version()),
            old == null ? batch.index() : old.createIndex(),
            batch.index(),
            put.leaseId());
    batch.put(ColumnFamily.KV, put.key(), KvRecord.encode(record, batch.hasher()));
    effects.put(record, old == null ? 0 : old.leaseId());
    return new Result.PutDone(
        record.version(), record.createIndex(), put.returnPrevious() ? old : null);
  }

  public Result delete(KvOperation.Delete delete) {
    KeyValue old = delete.returnPrevious() ? get(delete.key()) : withoutValue(delete.key());
    if (!satisfies(delete.precondition(), old)) {
      return preconditionFailed(delete.key(), delete.precondition(), old);
    }
    if (old == null) {
      return new Result.Deleted(false, null);
    }
    remove(old);
    return new Result.Deleted(true, delete.returnPrevious() ? old : null);
  }

  /**
   * Deletes a key whose lease was revoked or has expired. Does nothing if the key does not exist.
   */
  public void delete(Bytes key) {
    KeyValue old = withoutValue(key);
    if (old != null) {
      remove(old);
    }
  }

  /**
   * Deletes the first keys of the range, stopping early at the operation's work limit.
   *
   * @param maxKeys an additional limit on the number of keys deleted, which applies if it is lower
   *     than the command's limit
   */
  public Result.RangeDeleted deleteRange(KvOperation.DeleteRange range, int maxKeys) {
    int limit = Math.min(range.limit(), maxKeys);
    var chunk = new Chunk(limit);
    batch.scan(ColumnFamily.KV, range.start(), range.end(), chunk);
    chunk.headers.forEach(
        (key, header) -> {
          batch.setBase(ColumnFamily.KV, key, Hash128.read(header.array(), 0));
          remove(KvRecord.withoutValue(key, header));
        });
    return new Result.RangeDeleted(chunk.headers.size(), !chunk.resume.isEmpty(), chunk.resume);
  }

  /**
   * Collects the keys for a range delete, stopping at the limit on how much one operation may
   * delete.
   */
  private final class Chunk implements StateReader.Visitor {
    /**
     * The maximum number of stored records that deleting one key touches, including the key's own
     * record and the lease and change log records.
     */
    private static final int RECORDS_PER_KEY = 5;

    /**
     * The number of stored records that contain a copy of a deleted key. Used to estimate the bytes
     * that a range delete writes.
     */
    private static final int COPIES_PER_KEY = 3;

    private final int limit;
    private final Map<Bytes, Bytes> headers = new LinkedHashMap<>();
    private long keyBytes;
    private Bytes resume = Bytes.EMPTY;

    Chunk(int limit) {
      this.limit = limit;
    }

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      long keys = headers.size();
      if (keys >= limit
          || (keys > 0
              && batch
                  .budget()
                  .isExhaustedAfter(RECORDS_PER_KEY * keys, COPIES_PER_KEY * keyBytes))) {
        resume = key;
        return false;
      }
      headers.put(key, value.head(KvRecord.HEADER));
      keyBytes += key.size();
      return true;
    }
  }

  public Result deleteRange(KvOperation.DeleteRange range) {
    return deleteRange(range, range.limit());
  }

  public @Nullable KeyValue get(Bytes key) {
    return KvQuery.get(batch, key).orElse(null);
  }

  /** Returns the record of a key with its value left empty, or null if the key does not exist. */
  private @Nullable KeyValue withoutValue(Bytes key) {
    KvHeaderCache.Cached cached = batch.hasWritten(ColumnFamily.KV, key) ? null : headers.find(key);
    if (cached == null) {
      return KvQuery.header(batch, key).orElse(null);
    }
    // Charge a cache hit like a miss, because every node must count the same amount of work.
    batch.budget().read(key.size() + cached.recordSize());
    batch.setBase(ColumnFamily.KV, key, Hash128.read(cached.header().array(), 0));
    return KvRecord.withoutValue(key, cached.header());
  }

  private void remove(KeyValue old) {
    batch.delete(ColumnFamily.KV, old.key());
    deletedVersions.add(old.key(), old.version());
    effects.deleted(
        new KeyValue(
            old.key(),
            Bytes.EMPTY,
            old.version(),
            old.createIndex(),
            old.modifyIndex(),
            old.leaseId()));
  }

  private static boolean satisfies(Precondition precondition, @Nullable KeyValue old) {
    return precondition.isSatisfiedBy(version(old), old == null ? 0 : old.createIndex());
  }

  private static Result preconditionFailed(
      Bytes key, Precondition precondition, @Nullable KeyValue old) {
    return precondition.rejection("key " + key, version(old), old == null ? 0 : old.createIndex());
  }

  private static long version(@Nullable KeyValue record) {
    return record == null ? 0 : record.version();
  }
}
