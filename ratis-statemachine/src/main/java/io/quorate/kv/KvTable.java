package io.quorate.kv;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.KeyValue;
import io.quorate.command.Limits;
import io.quorate.command.PreconditionCheck;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.DeleteRangeResult;
import io.quorate.proto.v1.DeleteResult;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.PutResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHead;
import io.quorate.store.StateReader;
import io.quorate.store.WorkBudget;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the key-value writes of one log entry. Used only by the apply thread.
 *
 * <p>A key's version is 1 when it is created and increases by one with every put.
 *
 * <p>Puts, deletes and gets do not check whether a key's time to live has passed. The caller
 * removes such keys first with {@link #expireKeysOf}, because an expiry has a revision of its own.
 */
public final class KvTable {
  /** Callbacks through which key-value writes update leases and the change log. */
  public interface Listener {
    /** Returns why the current command may not attach keys to a lease, or null if it may. */
    @Nullable OperationResult checkAttach(long leaseId);

    /** Returns whether the next change needs the value that it replaces or deletes. */
    boolean keepsPrevious();

    /**
     * Called after a key is written. The value is passed separately, and is empty in the record.
     *
     * @param old the replaced record, if any, with its value if {@link #keepsPrevious} is true
     */
    void put(KeyValue record, ByteString value, @Nullable KeyValue old);

    /**
     * Called after a key is deleted, with the deleted record. It has its value if {@link
     * #keepsPrevious} is true.
     *
     * @param expired whether the cause is that the key's lease or time to live has expired
     */
    void deleted(KeyValue record, boolean expired);
  }

  /** The number of headers that are read together, between two checks of the work limit. */
  private static final int FETCH_KEYS = 64;

  /** The most data that {@link #deleteLargeRange} reads before it deletes the keys. */
  private static final int CHUNK_BYTES = 1 << 20;

  /** The heap beyond which {@link #deleteLargeRange} deletes ranges instead of single keys. */
  private static final int SINGLE_DELETE_BYTES = 2 << 20;

  private final Batch batch;
  private final HeaderTable headers;
  private final KeyExpiryIndex expiries;
  private final Listener effects;
  private final KeySource keys;

  /** The headers that {@link #prefetch} has found, as they were before the entry. */
  private final Map<Bytes, RecordHeader> prefetched = new LinkedHashMap<>();

  /**
   * Creates a table for applying one log entry.
   *
   * @param headers the header table, which the caller must update once the batch is stored
   */
  public KvTable(Batch batch, HeaderTable headers, KeyExpiryIndex expiries, Listener effects) {
    this.batch = batch;
    this.headers = headers;
    this.expiries = expiries;
    this.effects = effects;
    this.keys = new LiveKeys();
  }

  /** Returns the current keys. Reading a key whose time to live has passed deletes it instead. */
  public KeySource keys() {
    return keys;
  }

  private final class LiveKeys extends KeySource {
    LiveKeys() {
      super(batch, batch.timeMs(), KvTable.this::getOrExpire);
    }

    @Override
    public boolean isExhausted() {
      return batch.budget().isExhausted();
    }

    @Override
    void scan(Bytes start, Bytes end, boolean descending, Predicate<Row> visitor) {
      batch.budget().seek();
      var due = new ArrayList<KeyValue>();
      super.scan(
          start,
          end,
          descending,
          row -> {
            // This leaves room to delete some of the due keys, which then exhausts the budget.
            if (batch.budget().isExhaustedAfter(due.size(), 0)) {
              return false;
            }
            boolean expired = mayHaveExpiredKeys() && row.load(false).ttlMs() <= 0;
            if (!expired) {
              return visitor.test(row);
            }
            due.add(row.load(false));
            batch.budget().retain(due.getLast().key().size());
            return true;
          });

      for (int i = 0; i < due.size() && !isExhausted(); i++) {
        remove(due.get(i), true);
      }
    }
  }

  /**
   * Reads the headers that the commands will need and that the header table lacks, many at a time.
   * It stops at the work limit of an entry, and headers that it leaves out are read when needed.
   */
  public void prefetch(List<ProposedCommand> commands) {
    if (headers.stats().complete()) {
      return;
    }
    // This work differs between nodes, so it must not be counted in the batch's budget.
    var work = new WorkBudget();
    var missing = new ArrayList<Bytes>(FETCH_KEYS);
    for (ProposedCommand proposed : commands) {
      for (Operation step : OperationInfo.steps(proposed.operation())) {
        OperationInfo info = OperationInfo.of(step);
        // An operation that returns values reads the entire record anyway.
        if (info.scope() != OperationInfo.Scope.KEYS || info.returnsValues()) {
          continue;
        }
        for (ByteString name : info.keys()) {
          Bytes key = Bytes.copyOf(name);
          RecordHeader found = findHeader(key);
          if (found == null) {
            missing.add(key);
          } else {
            prefetched.put(key, found);
            work.read(found.recordSize());
          }
        }
        if (missing.size() >= FETCH_KEYS) {
          fetch(missing, work);
        }
        if (work.isEntryFull()) {
          return;
        }
      }
    }
    fetch(missing, work);
  }

  private void fetch(List<Bytes> missing, WorkBudget work) {
    List<@Nullable RecordHead> heads = batch.storedHeads(ColumnFamily.KV, missing, KvRecord.HEADER);
    for (int i = 0; i < missing.size(); i++) {
      RecordHead head = heads.get(i);
      RecordHeader header =
          head == null ? RecordHeader.ABSENT : new RecordHeader(head.bytes(), head.recordSize());
      prefetched.put(missing.get(i), header);
      work.read(header.recordSize());
    }
    missing.clear();
  }

  public OperationResult put(Put put) {
    Bytes key = Bytes.copyOf(put.getKey());
    KeyValue old = put.getReturnPrevious() || put.getKeepValue() ? get(key) : withoutValue(key);
    OperationResult rejection = check(put.getPrecondition(), key, old);
    if (rejection != null) {
      return rejection;
    }
    ByteString value = put.getValue();
    long leaseId = put.getLeaseId();
    long ttlMs = put.hasTtlMs() ? put.getTtlMs() : KeyValue.NO_TTL;
    if (put.getKeepValue() || put.getKeepLease()) {
      if (old == null) {
        return Results.rejected(
            ErrorCode.PRECONDITION_FAILED,
            "cannot keep the value or lease of key " + key + "; it is absent");
      }
      value = put.getKeepValue() ? old.value().toByteString() : value;
      leaseId = put.getKeepLease() ? old.leaseId() : leaseId;
      ttlMs = put.getKeepLease() ? old.ttlMs() : ttlMs;
    }
    OperationResult unusable = leaseId == 0 ? null : effects.checkAttach(leaseId);
    if (unusable != null) {
      var rejected = unusable.getRejected().toBuilder().setCurrentVersion(version(old));
      return OperationResult.newBuilder().setRejected(rejected).build();
    }
    KeyValue record = write(key, value, leaseId, ttlMs, old);
    var result =
        PutResult.newBuilder()
            .setVersion(record.version())
            .setCreateRevision(record.createRevision());
    if (put.getReturnPrevious() && old != null) {
      result.setPrevious(old.toProto());
    }
    return OperationResult.newBuilder().setPut(result).build();
  }

  /**
   * Stores the next version of a key, and updates the expiry index, the leases and the change log.
   *
   * @param old the current record, with or without its value, or null if the key does not exist
   * @return the new record, without its value
   */
  private KeyValue write(
      Bytes key, ByteString value, long leaseId, long ttlMs, @Nullable KeyValue old) {
    long createRevision = old == null ? batch.revision() : old.createRevision();
    var record =
        new KeyValue(
            key, Bytes.EMPTY, version(old) + 1, leaseId, batch.revision(), createRevision, ttlMs);
    KeyValue previous = old == null ? null : asPrevious(old);
    batch.put(ColumnFamily.KV, key, KvRecord.encode(record, value, batch.timeMs(), batch.hasher()));
    if (old != null) {
      expiries.remove(old, batch);
    }
    expiries.add(record, batch);
    effects.put(record, value, previous);
    return record;
  }

  public OperationResult delete(Delete delete) {
    Bytes key = Bytes.copyOf(delete.getKey());
    KeyValue old = delete.getReturnPrevious() ? get(key) : withoutValue(key);
    OperationResult rejection = check(delete.getPrecondition(), key, old);
    if (rejection != null) {
      return rejection;
    }
    var result = DeleteResult.newBuilder().setDeleted(old != null);
    if (old != null) {
      remove(old, false);
      if (delete.getReturnPrevious()) {
        result.setPrevious(old.toProto());
      }
    }
    return OperationResult.newBuilder().setDelete(result).build();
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

  /**
   * Deletes the keys that the operations name or visit, if their time to live has passed. A range
   * read with a limit visits further keys if an earlier step deletes some, and those expire with
   * the transaction's own revision.
   *
   * @return false if the work limit was reached before all keys were checked
   */
  public boolean expireKeysOf(List<Operation> operations) {
    var checked = new HashSet<ByteString>();
    for (Operation operation : operations) {
      DeleteRange delete = operation.getDeleteRange();
      if (operation.hasGetRange()) {
        var _ = RangeQuery.run(keys, operation.getGetRange(), batch.budget().maxResultBytes(), 0);
      } else if (delete.getComplete()) {
        keys.visit(
            Bytes.copyOf(delete.getStart()), Bytes.copyOf(delete.getEnd()), false, _ -> true);
      }
      OperationInfo info = OperationInfo.of(operation);
      if (info.scope() == OperationInfo.Scope.KEY_RANGE && keys.isExhausted()) {
        return false;
      }
      for (ByteString key : info.keys()) {
        if (info.scope() == OperationInfo.Scope.KEYS && checked.add(key)) {
          if (batch.budget().isExhausted()) {
            return false;
          }
          expireIfDue(Bytes.copyOf(key));
        }
      }
    }
    return true;
  }

  private void expireIfDue(Bytes key) {
    KeyValue old = withoutValue(key);
    if (old != null && old.ttlMs() <= 0) {
      remove(old, true);
    }
  }

  /** Returns the record of a key, or deletes it and returns null if its time to live has passed. */
  private @Nullable KeyValue getOrExpire(Bytes key) {
    KeyValue record = get(key);
    if (record == null || record.ttlMs() > 0) {
      return record;
    }
    remove(record, true);
    return null;
  }

  /** Deletes expired keys, earliest first, up to the command's limit and the work limit. */
  public OperationResult expire(Command.ExpireKeys command) {
    for (Bytes key : expiries.due(command.limit(), batch)) {
      KeyValue old =
          Objects.requireNonNull(withoutValue(key), "expiry index refers to a missing key");
      if (batch.budget().isExhausted()) {
        expiries.postpone(old, batch);
        break;
      }
      remove(old, true);
    }
    return Results.DONE;
  }

  /**
   * Deletes the first keys of the range, up to its limit.
   *
   * @param atomic whether to reject the operation, instead of stopping early, at the limit on its
   *     work or on the size of its result
   */
  public OperationResult deleteRange(DeleteRange range, boolean atomic) {
    var chunk = new Chunk(range);
    Bytes start = Bytes.copyOf(range.getStart());
    Bytes end = Bytes.copyOf(range.getEnd());
    if (!KeySource.isSingleKey(start, end)) {
      batch.budget().seek();
    }
    batch.scan(ColumnFamily.KV, start, end, chunk);
    if (atomic && !chunk.resume.isEmpty() && chunk.records.size() < chunk.limit) {
      return Results.rejected(
          ErrorCode.TOO_LARGE,
          "the range exceeds the work limit or the size limit of a result: only its first "
              + chunk.records.size()
              + " keys fit in one operation; nothing was changed, delete it in parts");
    }
    chunk.records.forEach((key, stored) -> {
      batch.setBase(ColumnFamily.KV, key, Hash128.read(stored.array(), 0));
      removeLoaded(KvRecord.decode(key, stored, batch.timeMs()), false);
    });
    var result =
        DeleteRangeResult.newBuilder()
            .setDeleted(chunk.records.size())
            .addAllPrevious(chunk.previous)
            .setMore(!chunk.resume.isEmpty())
            .setResume(chunk.resume.toByteString());
    return OperationResult.newBuilder().setDeleteRange(result).build();
  }

  /**
   * Deletes a whole range in bounded memory. If that is rejected, the caller must roll back the
   * batch.
   *
   * @param usedBytes the size of the results of the transaction's earlier steps
   */
  public OperationResult deleteLargeRange(DeleteRange range, long usedBytes) {
    var result = DeleteRangeResult.newBuilder();
    long resultBytes = usedBytes;
    Bytes start = Bytes.copyOf(range.getStart());
    Bytes end = Bytes.copyOf(range.getEnd());
    batch.budget().seek();
    while (true) {
      var records = new LinkedHashMap<Bytes, Bytes>();
      boolean needsValues = range.getReturnPrevious() || effects.keepsPrevious();
      long[] room = {CHUNK_BYTES};
      batch.scan(
          ColumnFamily.KV,
          start,
          end,
          (key, value) -> {
            Bytes stored = needsValues ? value.bytes() : value.head(KvRecord.HEADER);
            records.put(key, stored);
            room[0] -= WorkBudget.RECORD_HEAP_BYTES + key.size() + stored.size();
            return room[0] > 0 && !batch.budget().isExhausted();
          });
      boolean asRange = batch.budget().heapBytes() > SINGLE_DELETE_BYTES && !records.isEmpty();
      if (asRange) {
        batch.deleteKeys(start, records);
      }
      for (var record : records.entrySet()) {
        KeyValue old = KvRecord.decode(record.getKey(), record.getValue(), batch.timeMs());
        if (!asRange) {
          batch.delete(ColumnFamily.KV, old.key(), Hash128.read(record.getValue().array(), 0));
        }
        expiries.remove(old, batch);
        effects.deleted(old, false);
        if (range.getReturnPrevious()) {
          result.addPrevious(old.toProto());
          resultBytes += Limits.RECORD_OVERHEAD_BYTES + old.key().size() + old.value().size();
        }
      }
      result.setDeleted(result.getDeleted() + records.size());
      if (resultBytes > batch.budget().maxResultBytes()) {
        return Results.tooLarge(batch.budget().maxResultBytes());
      } else if (batch.budget().isExhausted()) {
        return batch.budget().rejection();
      } else if (room[0] > 0) {
        return OperationResult.newBuilder().setDeleteRange(result).build();
      }
      start = records.lastEntry().getKey().successor();
    }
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

    /** The stored records, whose values are omitted unless the change log keeps them. */
    private final Map<Bytes, Bytes> records = new LinkedHashMap<>();

    private final boolean returnsPrevious;
    private final List<io.quorate.proto.v1.KeyValue> previous = new ArrayList<>();
    private long recordBytes;
    private long writtenBytes;
    private Bytes resume = Bytes.EMPTY;

    Chunk(DeleteRange range) {
      limit = range.getComplete() ? Integer.MAX_VALUE : range.getLimit();
      returnsPrevious = range.getReturnPrevious();
    }

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      long keys = records.size();
      if (returnsPrevious) {
        recordBytes += Limits.RECORD_OVERHEAD_BYTES + key.size() + value.size() - KvRecord.HEADER;
      }
      if (keys >= limit
          || recordBytes > Limits.TRANSACTION_BYTES
          || (keys > 0 && batch.budget().isExhaustedAfter(RECORDS_PER_KEY * keys, writtenBytes))) {
        resume = key;
        return false;
      }
      boolean kept = effects.keepsPrevious();
      records.put(key, kept ? value.bytes() : value.head(KvRecord.HEADER));
      writtenBytes += (long) COPIES_PER_KEY * key.size() + (kept ? key.size() + value.size() : 0);
      if (returnsPrevious) {
        previous.add(KvRecord.decode(key, value.bytes(), batch.timeMs()).toProto());
      }
      return true;
    }
  }

  /** Reads a range. If it is rejected, the caller must roll back the batch. */
  public OperationResult getRange(GetRange range, long usedBytes) {
    OperationResult result =
        RangeQuery.run(keys, range, batch.budget().maxResultBytes(), usedBytes);
    return keys.isExhausted() ? batch.budget().rejection() : result;
  }

  public OperationResult get(Get get) {
    return Results.found(get(Bytes.copyOf(get.getKey())));
  }

  private @Nullable KeyValue get(Bytes key) {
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
    if (!found.exists()) {
      batch.setBase(ColumnFamily.KV, key, null);
      return null;
    }
    batch.setBase(ColumnFamily.KV, key, Hash128.read(found.header().array(), 0));
    return KvRecord.withoutValue(key, found.header(), batch.timeMs());
  }

  private @Nullable RecordHeader findHeader(Bytes key) {
    RecordHeader found = prefetched.get(key);
    return found != null ? found : headers.find(key);
  }

  /** Adds the value to a record that is about to change, if it is needed and was not read yet. */
  private KeyValue asPrevious(KeyValue old) {
    return effects.keepsPrevious() && old.value().isEmpty()
        ? Objects.requireNonNull(get(old.key()))
        : old;
  }

  private void remove(KeyValue old, boolean expired) {
    removeLoaded(asPrevious(old), expired);
  }

  private void removeLoaded(KeyValue old, boolean expired) {
    batch.delete(ColumnFamily.KV, old.key());
    expiries.remove(old, batch);
    effects.deleted(old, expired);
  }

  /** Returns a rejection if a key does not satisfy a precondition, and null if it does. */
  private static @Nullable OperationResult check(
      Precondition precondition, Bytes key, @Nullable KeyValue old) {
    var current =
        old == null
            ? PreconditionCheck.ABSENT
            : new PreconditionCheck(old.version(), old.createRevision(), old.revision());
    return current.satisfies(precondition) ? null : current.rejection(precondition, "key " + key);
  }

  private static long version(@Nullable KeyValue record) {
    return record == null ? 0 : record.version();
  }
}
