package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.Result;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.DeletedVersions;
import io.quorate.store.Hash128;
import io.quorate.store.StateReader;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes of keys in one entry.
 *
 * <p>A version is 1 when the key is created and one more with every put, but see {@link
 * DeletedVersions}.
 */
public final class KvTable {
  private final Batch batch;
  private final KvHeaders headers;
  private final KvEffects effects;

  private final DeletedVersions deletedVersions;

  /**
   * For one entry.
   *
   * @param headers learns of it at its end
   */
  public KvTable(Batch batch, KvHeaders headers, KvEffects effects) {
    this.batch = batch;
    this.headers = headers;
    this.effects = effects;
    this.deletedVersions = new DeletedVersions(batch);
  }

  public Result put(KvOperation.Put put) {
    KeyValue old = put.returnPrevious() ? get(put.key()) : withoutValue(put.key());
    if (!holds(put.precondition(), old)) {
      return preconditionFailed(put.key(), put.precondition(), old);
    }
    if (put.leaseId() != 0 && !effects.leaseAlive(put.leaseId())) {
      return new Result.Rejected(
          Result.Reason.NOT_FOUND,
          "lease " + put.leaseId() + " does not exist or has ended",
          version(old));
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
    if (!holds(delete.precondition(), old)) {
      return preconditionFailed(delete.key(), delete.precondition(), old);
    }
    if (old == null) {
      return new Result.Deleted(false, null);
    }
    remove(old);
    return new Result.Deleted(true, delete.returnPrevious() ? old : null);
  }

  /** Deletes a key that must go with its lease; does nothing when it is gone already. */
  public void delete(Bytes key) {
    KeyValue old = withoutValue(key);
    if (old != null) {
      remove(old);
    }
  }

  /**
   * Deletes the first keys of the range, stopping early at the operation's work limit.
   *
   * @param most keys that may be deleted, if that is less than the command's own limit
   */
  public Result.RangeDeleted deleteRange(KvOperation.DeleteRange range, int most) {
    int limit = Math.min(range.limit(), most);
    var chunk = new Chunk(limit);
    batch.scan(ColumnFamily.KV, range.start(), range.end(), chunk);
    chunk.headers.forEach(
        (key, header) -> {
          batch.setBase(ColumnFamily.KV, key, Hash128.read(header.array(), 0));
          remove(KvRecord.withoutValue(key, header));
        });
    return new Result.RangeDeleted(chunk.headers.size(), !chunk.resume.isEmpty(), chunk.resume);
  }

  /** Collects as many keys as one operation may delete. */
  private final class Chunk implements StateReader.Visitor {
    /** The most records that deleting a key touches: its own, its lease's and the change log's. */
    private static final int RECORDS_PER_KEY = 5;

    /** How many of those records contain the key. */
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

  /** All of the record but its value, which comes empty. */
  private @Nullable KeyValue withoutValue(Bytes key) {
    KvHeaders.Cached known = batch.hasWritten(ColumnFamily.KV, key) ? null : headers.find(key);
    if (known == null) {
      return KvQuery.header(batch, key).orElse(null);
    }
    batch.budget().read(key.size() + known.recordSize()); // the same as after a cache miss
    batch.setBase(ColumnFamily.KV, key, Hash128.read(known.header().array(), 0));
    return KvRecord.withoutValue(key, known.header());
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

  private static boolean holds(Precondition precondition, @Nullable KeyValue old) {
    return precondition.holds(version(old), old == null ? 0 : old.createIndex());
  }

  private static Result preconditionFailed(
      Bytes key, Precondition precondition, @Nullable KeyValue old) {
    return precondition.refusal("key " + key, version(old), old == null ? 0 : old.createIndex());
  }

  private static long version(@Nullable KeyValue record) {
    return record == null ? 0 : record.version();
  }
}
