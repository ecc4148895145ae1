package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.Result;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.StateReader;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the key-value writes of one log entry. Used only by the apply thread.
 *
 * <p>A key's version is 1 when it is created and increases by one with every put.
 *
 * <p>Puts, deletes and gets do not check whether a key's time to live has passed. The caller
 * removes such keys first with {@link #expireIfDue}, because an expiry has a revision of its own.
 */
public final class KvTable {
  private final Batch batch;
  private final KvHeaderCache headers;
  private final HeaderIndex headerIndex;
  private final KeyExpiryIndex expiries;
  private final KvChangeListener effects;

  /**
   * Creates a table for applying one log entry.
   *
   * @param headers the header cache, which the caller must update at the end of the entry
   * @param headerIndex the header index, which the caller must update likewise
   */
  public KvTable(
      Batch batch,
      KvHeaderCache headers,
      HeaderIndex headerIndex,
      KeyExpiryIndex expiries,
      KvChangeListener effects) {
    this.batch = batch;
    this.headers = headers;
    this.headerIndex = headerIndex;
    this.expiries = expiries;
    this.effects = effects;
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
            version(old) + 1,
            put.leaseId(),
            batch.revision(),
            old == null ? batch.revision() : old.createRevision(),
            put.ttlMs() == 0 ? KeyValue.NO_TTL : put.ttlMs());
    batch.put(ColumnFamily.KV, put.key(), KvRecord.encode(record, batch.timeMs(), batch.hasher()));
    if (old != null) {
      expiries.remove(old, batch);
    }
    expiries.add(record, batch);
    effects.put(record, old == null ? 0 : old.leaseId());
    return new Result.PutDone(
        record.version(), record.createRevision(), put.returnPrevious() ? old : null);
  }

  public Result delete(KvOperation.Delete delete) {
    KeyValue old = delete.returnPrevious() ? get(delete.key()) : withoutValue(delete.key());
    if (!satisfies(delete.precondition(), old)) {
      return preconditionFailed(delete.key(), delete.precondition(), old);
    }
    if (old == null) {
      return new Result.Deleted(false, null);
    }
    remove(old, false);
    return new Result.Deleted(true, delete.returnPrevious() ? old : null);
  }

  /**
   * Deletes a key whose lease was revoked or has expired. Does nothing if the key does not exist.
   */
  public void delete(Bytes key, boolean expired) {
    KeyValue old = withoutValue(key);
    if (old != null) {
      remove(old, expired);
    }
  }

  /** Returns false if it is certain that no key's time to live has passed. */
  public boolean mayHaveExpiredKeys() {
    return expiries.nextMs() <= batch.timeMs();
  }

  /** Deletes a key if its time to live has passed. */
  public void expireIfDue(Bytes key) {
    KeyValue old = withoutValue(key);
    if (old != null && old.ttlMs() <= 0) {
      remove(old, true);
    }
  }

  /** Returns the record of a key, or deletes it and returns null if its time to live has passed. */
  public @Nullable KeyValue getOrExpire(Bytes key) {
    KeyValue record = get(key);
    if (record == null || record.ttlMs() > 0) {
      return record;
    }
    remove(record, true);
    return null;
  }

  /** Deletes expired keys, earliest first, up to the command's limit and the work limit. */
  public Result expire(Command.ExpireKeys command) {
    for (Bytes key : expiries.due(command.limit(), batch)) {
      KeyValue old =
          Objects.requireNonNull(withoutValue(key), "expiry index refers to a missing key");
      if (batch.budget().isExhausted()) {
        expiries.postpone(old, batch);
        break;
      }
      remove(old, true);
    }
    return new Result.Done();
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
          remove(KvRecord.withoutValue(key, header, batch.timeMs()), false);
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
    return KvQuery.get(batch, batch.timeMs(), key).orElse(null);
  }

  /** Returns the record of a key with its value left empty, or null if the key does not exist. */
  private @Nullable KeyValue withoutValue(Bytes key) {
    RecordHeader found = batch.hasWritten(ColumnFamily.KV, key) ? null : findHeader(key);
    if (found == null) {
      return KvQuery.header(batch, batch.timeMs(), key).orElse(null);
    }
    // Charge for reading the record, because every node must count the same amount of work.
    batch.budget().read(key.size() + found.recordSize());
    batch.setBase(ColumnFamily.KV, key, Hash128.read(found.header().array(), 0));
    return KvRecord.withoutValue(key, found.header(), batch.timeMs());
  }

  private @Nullable RecordHeader findHeader(Bytes key) {
    RecordHeader cached = headers.find(key);
    return cached != null ? cached : headerIndex.find(key);
  }

  private void remove(KeyValue old, boolean expired) {
    batch.delete(ColumnFamily.KV, old.key());
    expiries.remove(old, batch);
    effects.deleted(old.withoutValue(), expired);
  }

  private static boolean satisfies(Precondition precondition, @Nullable KeyValue old) {
    return old == null
        ? precondition.isSatisfiedBy(0, 0, 0)
        : precondition.isSatisfiedBy(old.version(), old.createRevision(), old.revision());
  }

  private static Result preconditionFailed(
      Bytes key, Precondition precondition, @Nullable KeyValue old) {
    return old == null
        ? precondition.rejection("key " + key, 0, 0, 0)
        : precondition.rejection("key " + key, old.version(), old.createRevision(), old.revision());
  }

  private static long version(@Nullable KeyValue record) {
    return record == null ? 0 : record.version();
  }
}
