package io.quorate.store;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.store.BatchIndex.Slot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Collects the writes of one log entry. Reads see the batch's own writes on top of the latest
 * state. Each key is written to the store once, however often the entry changed it.
 *
 * <p>For column families covered by the state digest, the batch tracks the hash that each record
 * had before the entry. The digest can therefore be updated from the batch alone, and no feature
 * can forget to update it.
 *
 * <p>Only used by the apply thread.
 */
public final class Batch implements StateReader {
  private static final List<ColumnFamily> COLUMN_FAMILIES = List.of(ColumnFamily.values());

  private static final long MAX_BUFFERED_BYTES = 8 << 20;

  private final RocksStore store;
  private final long term;
  private final long index;
  private final long timeMs;
  private final long wallMs;
  private final RecordHasher hasher;
  private final EmptyRanges emptyRanges;
  private final Map<ColumnFamily, BatchIndex> slots = new EnumMap<>(ColumnFamily.class);
  private final List<Appended> appended = new ArrayList<>();
  private final WorkBudget budget = new WorkBudget();

  /** The ranges of keys that {@link #deleteKeys} has deleted. Written slots take precedence. */
  private final RangeSet<Bytes> deletedKeys = TreeRangeSet.create();

  /** For each bucket of the digest, the sum of the hashes of those keys. */
  private final Map<Integer, Hash128> deletedHashes = new LinkedHashMap<>();

  private int savepoints;
  private int version = Entry.VERSION;
  private long revision;
  private long stagedBytes;
  private long retainedBytes;
  private @Nullable Deque<Runnable> undo;

  private record Appended(ColumnFamily columnFamily, Bytes key, Bytes value) {}

  /**
   * Creates an empty batch for the log entry at the given term and index.
   *
   * @param timeMs the cluster time of the entry
   * @param wallMs the wall-clock time of the node that proposed the entry
   * @param hasher the apply thread's hasher
   */
  public Batch(
      RocksStore store, long term, long index, long timeMs, long wallMs, RecordHasher hasher) {
    this(store, term, index, timeMs, wallMs, hasher, new EmptyRanges());
  }

  /** Creates a batch whose scans share the given empty ranges with those of other entries. */
  public Batch(
      RocksStore store,
      long term,
      long index,
      long timeMs,
      long wallMs,
      RecordHasher hasher,
      EmptyRanges emptyRanges) {
    this.store = store;
    this.emptyRanges = emptyRanges;
    this.term = term;
    this.index = index;
    this.timeMs = timeMs;
    this.wallMs = wallMs;
    this.hasher = hasher;
    COLUMN_FAMILIES.forEach(columnFamily -> slots.put(columnFamily, new BatchIndex()));
  }

  public long term() {
    return term;
  }

  public long index() {
    return index;
  }

  public long timeMs() {
    return timeMs;
  }

  public long wallMs() {
    return wallMs;
  }

  /**
   * Returns the revision that the current operation gets if it changes a key, a document or a
   * collection, or 0 if the log has no revisions yet.
   */
  public long revision() {
    return revision;
  }

  public void setRevision(long next) {
    revision = next;
  }

  /** Returns the {@link Entry#version} whose rules apply. */
  public int version() {
    return version;
  }

  public void setVersion(int entryVersion) {
    version = entryVersion;
  }

  public RecordHasher hasher() {
    return hasher;
  }

  /**
   * Returns the budget that limits how much reading and writing the log entry may do. Reads and
   * writes through this batch are counted automatically.
   */
  public WorkBudget budget() {
    return budget;
  }

  /**
   * Counts a read toward the log entry's work limit. The count must be the same on every node.
   * Session reads are therefore exempt, because they happen only on cache misses, which differ
   * between nodes.
   */
  private void countRead(ColumnFamily columnFamily, Bytes key, int valueBytes) {
    if (columnFamily != ColumnFamily.SESSION) {
      budget.read(key.size() + valueBytes);
    }
  }

  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    Bytes value = find(columnFamily, key);
    countRead(columnFamily, key, value == null ? 0 : value.size());
    return value;
  }

  /**
   * Reads the start of several records as they were before this entry, without counting the work.
   * See {@link RocksStore#getHeads}.
   */
  public List<@Nullable RecordHead> storedHeads(
      ColumnFamily columnFamily, List<Bytes> keys, int length) {
    return store.getHeads(columnFamily, keys, length);
  }

  private @Nullable Bytes find(ColumnFamily columnFamily, Bytes key) {
    Slot slot = slots(columnFamily).find(key);
    if (slot != null && slot.written) {
      return slot.value;
    }
    Bytes value = stored(columnFamily, key);
    if (columnFamily.digested()) {
      setBase(slots(columnFamily).getOrCreate(key), columnFamily, key, value);
    }
    return value;
  }

  private @Nullable Bytes stored(ColumnFamily columnFamily, Bytes key) {
    if (!isInDeletedRange(columnFamily, key)) {
      return store.get(columnFamily, key);
    }
    // The caller notes that the key was absent, which a rollback would make untrue.
    Slot slot = slots(columnFamily).getOrCreate(key);
    if (!slot.baseKnown) {
      onRollBack(() -> slot.baseKnown = false);
    }
    return null;
  }

  private boolean isInDeletedRange(ColumnFamily columnFamily, Bytes key) {
    return columnFamily == ColumnFamily.KV && !deletedKeys.isEmpty() && deletedKeys.contains(key);
  }

  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    scan(columnFamily, start, end, false, visitor);
  }

  @Override
  public void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    scan(columnFamily, start, end, true, visitor);
  }

  private void scan(
      ColumnFamily columnFamily, Bytes start, Bytes end, boolean descending, Visitor visitor) {
    var merge = new MergingVisitor(columnFamily, start, end, descending, visitor);
    if (columnFamily != ColumnFamily.KV || deletedKeys.isEmpty()) {
      emptyRanges.scan(store, columnFamily, start, end, descending, merge);
    } else {
      RangeSet<Bytes> parts = deletedKeys.complement().subRangeSet(EmptyRanges.range(start, end));
      for (Range<Bytes> part : descending ? parts.asDescendingSetOfRanges() : parts.asRanges()) {
        if (merge.stopped) {
          break;
        }
        budget.seek();
        emptyRanges.scan(
            store, columnFamily, part.lowerEndpoint(), EmptyRanges.end(part), descending, merge);
      }
    }
    merge.visitRemaining();
  }

  /**
   * Merges the batch's own writes into a scan of the store, in its order. A write in the batch
   * overrides the stored record.
   */
  private final class MergingVisitor implements Visitor {
    private final ColumnFamily columnFamily;
    private final Iterator<Map.Entry<Bytes, Slot>> pendingWrites;
    private final Comparator<Bytes> order;
    private final Visitor visitor;
    private Map.@Nullable Entry<Bytes, Slot> next;
    private boolean stopped;

    MergingVisitor(
        ColumnFamily columnFamily, Bytes start, Bytes end, boolean descending, Visitor visitor) {
      var sorted = slots(columnFamily).sorted();
      var range =
          end.isEmpty() ? sorted.tailMap(start, true) : sorted.subMap(start, true, end, false);
      this.columnFamily = columnFamily;
      this.pendingWrites = (descending ? range.descendingMap() : range).entrySet().iterator();
      this.order = descending ? Comparator.reverseOrder() : Comparator.naturalOrder();
      this.visitor = visitor;
      advance();
    }

    private void advance() {
      next = null;
      while (next == null && pendingWrites.hasNext()) {
        var candidate = pendingWrites.next();
        next = candidate.getValue().written ? candidate : null;
      }
    }

    private boolean visitPending(Map.Entry<Bytes, Slot> entry) {
      advance();
      Bytes value = entry.getValue().value;
      countRead(columnFamily, entry.getKey(), value == null ? 0 : value.size());
      stopped = value != null && !visitor.visit(entry.getKey(), new InMemoryValue(value));
      return !stopped;
    }

    @Override
    public boolean visit(Bytes key, Value value) {
      var pending = next;
      while (pending != null && order.compare(pending.getKey(), key) < 0) {
        if (!visitPending(pending)) {
          return false;
        }
        pending = next;
      }
      countRead(columnFamily, key, value.size());
      if (pending != null && pending.getKey().equals(key)) {
        return visitPending(pending);
      }
      stopped = !visitor.visit(key, value);
      return !stopped;
    }

    void visitRemaining() {
      for (var pending = next; pending != null && !stopped; pending = next) {
        visitPending(pending);
      }
    }
  }

  private record InMemoryValue(Bytes bytes) implements Value {
    @Override
    public int size() {
      return bytes.size();
    }

    @Override
    public Bytes head(int length) {
      return bytes.head(length);
    }
  }

  public void put(ColumnFamily columnFamily, Bytes key, Bytes value) {
    write(slot(columnFamily, key), value, null);
  }

  /**
   * Writes a key that is known not to have existed before this entry, which avoids reading its old
   * value.
   */
  public void putNew(ColumnFamily columnFamily, Bytes key, Bytes value) {
    write(slotWithBase(columnFamily, key, null), value, null);
  }

  /**
   * Writes a key that is known not to have existed before this entry, using a precomputed record
   * hash.
   */
  public void putNew(ColumnFamily columnFamily, Bytes key, Bytes value, Hash128 hash) {
    write(slotWithBase(columnFamily, key, null), value, hash);
  }

  /**
   * Writes a new key that the entry will not read or write again. The write cannot be rolled back
   * and is not visible to this batch's reads. Not allowed in column families covered by the digest.
   */
  public void append(ColumnFamily columnFamily, Bytes key, Bytes value) {
    if (columnFamily.digested()) {
      throw new IllegalArgumentException(
          columnFamily + ": cannot append to a column family that is covered by the digest");
    }
    appended.add(new Appended(columnFamily, key, value));
  }

  /**
   * Writes a record to the store at once, so that it needs no memory. It can survive a crash
   * without the rest of the batch, so readers must ignore it until the batch refers to it.
   */
  public void stage(ColumnFamily columnFamily, Bytes key, Bytes value) {
    store.writeUnbatched(columnFamily, key, value);
    stagedBytes += value.size();
  }

  /** Removes the records that this or an unfinished batch has staged, from a key on. */
  public void discardStaged(ColumnFamily columnFamily, Bytes start) {
    var keys = new ArrayList<Bytes>();
    store.scanOnce(columnFamily, start, Bytes.EMPTY, (key, _) -> keys.add(key));
    keys.forEach(key -> store.writeUnbatched(columnFamily, key, null));
  }

  /**
   * Tells the batch the hash that a record had before this log entry. The batch can then update the
   * state digest (the hash of all data) without reading the old record.
   *
   * @param hash the hash, or null if the record did not exist
   */
  public void setBase(ColumnFamily columnFamily, Bytes key, @Nullable Hash128 hash) {
    slotWithBase(columnFamily, key, hash);
  }

  /**
   * Returns whether this entry has written or deleted the key, in which case {@link #get} does not
   * read the store.
   */
  public boolean hasWritten(ColumnFamily columnFamily, Bytes key) {
    Slot slot = slots(columnFamily).find(key);
    return (slot != null && slot.written) || isInDeletedRange(columnFamily, key);
  }

  public void delete(ColumnFamily columnFamily, Bytes key) {
    write(slot(columnFamily, key), null, null);
  }

  /**
   * Deletes a record. The caller supplies the record's hash, so that the state digest can be
   * updated without reading the record. The hash is ignored if this log entry has already changed
   * the record.
   */
  public void delete(ColumnFamily columnFamily, Bytes key, Hash128 hash) {
    write(slotWithBase(columnFamily, key, hash), null, null);
  }

  /**
   * Deletes consecutive keys without keeping them in memory. Only one operation of an entry may do
   * this, and it must have a savepoint.
   *
   * @param start the start of a scan, which has found exactly the given records
   * @param records the keys, and at least the hash at the start of each record
   */
  public void deleteKeys(Bytes start, SequencedMap<Bytes, Bytes> records) {
    if (deletedKeys.isEmpty()) {
      onRollBack(deletedKeys::clear);
      onRollBack(deletedHashes::clear);
    }
    records.forEach((key, record) -> {
      Hash128 hash = Hash128.read(record.array(), 0);
      if (slots(ColumnFamily.KV).find(key) != null) {
        delete(ColumnFamily.KV, key, hash);
      } else {
        budget.write(key.size());
        deletedHashes.merge(RecordHasher.bucket(key), hash, Hash128::plus);
      }
    });
    deletedKeys.add(Range.closedOpen(start, records.lastEntry().getKey().successor()));
  }

  /** Returns whether {@link #deleteKeys} was used, whose keys {@link #forEachWrite} omits. */
  public boolean hasDeletedRanges() {
    return !deletedKeys.isEmpty();
  }

  /**
   * Finishes the work of {@link #deleteKeys} after the batch has been stored, by giving each key a
   * tombstone of its own. The range tombstone has made the delete atomic, but {@link
   * CompactionControl} can neither tell how much it deletes nor compact it in small steps.
   *
   * @param before the state before the batch
   * @param deleted receives each key that {@link #forEachWrite} omits
   */
  public void finishDeletedRanges(Snapshot before, Consumer<Bytes> deleted) {
    boolean[] isFull = {false};
    for (Range<Bytes> range : deletedKeys.asRanges()) {
      before.scanOnce(
          ColumnFamily.KV,
          range.lowerEndpoint(),
          range.upperEndpoint(),
          (key, _) -> {
            Slot slot = slots(ColumnFamily.KV).find(key);
            if (slot == null || !slot.written || slot.isNoOp()) {
              deleted.accept(key);
              isFull[0] = isFull[0] || !store.tryDelete(ColumnFamily.KV, key);
            }
            return true;
          });
    }
  }

  private Slot slot(ColumnFamily columnFamily, Bytes key) {
    Slot slot = slots(columnFamily).getOrCreate(key);
    if (columnFamily.digested() && !slot.baseKnown) {
      setBase(slot, columnFamily, key, stored(columnFamily, key));
    }
    return slot;
  }

  private Slot slotWithBase(ColumnFamily columnFamily, Bytes key, @Nullable Hash128 base) {
    Slot slot = slots(columnFamily).getOrCreate(key);
    if (!slot.baseKnown) {
      slot.baseKnown = true;
      slot.base = base;
    }
    return slot;
  }

  private void setBase(Slot slot, ColumnFamily columnFamily, Bytes key, @Nullable Bytes value) {
    if (!slot.baseKnown) {
      slot.baseKnown = true;
      slot.base = value == null ? null : hasher.of(columnFamily, key, value);
    }
  }

  private void write(Slot slot, @Nullable Bytes value, @Nullable Hash128 hash) {
    budget.write(slot.key.size() + (value == null ? 0 : value.size()));
    // The garbage collector can round a large array up to twice its size.
    long added =
        (slot.written ? 0L : WorkBudget.RECORD_HEAP_BYTES + slot.key.size())
            + 2L
                * ((value == null ? 0 : value.size())
                    - (slot.value == null ? 0 : slot.value.size()));
    budget.retain(added);
    retainedBytes += added;
    if (undo != null && slot.savepoint != savepoints) {
      slot.savepoint = savepoints;
      boolean written = slot.written;
      Bytes before = slot.value;
      Hash128 hashBefore = slot.hash;
      undo.push(() -> {
        slot.written = written;
        slot.value = before;
        slot.hash = hashBefore;
      });
    }
    slot.written = true;
    slot.value = value;
    slot.hash = hash;
  }

  /**
   * Starts a savepoint. Later writes can be undone until {@link #releaseSavepoint} or {@link
   * #rollBack} is called. Savepoints cannot be nested.
   */
  public void setSavepoint() {
    if (undo != null) {
      throw new IllegalStateException("a savepoint is already active");
    }
    undo = new ArrayDeque<>();
    savepoints++;
  }

  public boolean hasSavepoint() {
    return undo != null;
  }

  public void releaseSavepoint() {
    undo = null;
  }

  public void rollBack() {
    Deque<Runnable> steps = Objects.requireNonNull(undo, "no savepoint is active");
    undo = null;
    steps.forEach(Runnable::run);
  }

  /**
   * Registers an action that undoes a change outside the batch if the current savepoint is rolled
   * back. Does nothing if no savepoint is active.
   */
  public void onRollBack(Runnable step) {
    if (undo != null) {
      undo.push(step);
    }
  }

  /** Receives the final value of a written record, or null if the record was deleted. */
  @FunctionalInterface
  public interface WriteVisitor {
    void visit(Bytes key, @Nullable Bytes value);
  }

  /** Visits every record that the entry wrote in the given column family. */
  public void forEachWrite(ColumnFamily columnFamily, WriteVisitor visitor) {
    for (Slot slot : slots(columnFamily).all()) {
      if (slot.written) {
        visitor.visit(slot.key, slot.value);
      }
    }
  }

  /**
   * Receives the hashes of a record before and after the entry. A null hash means that the record
   * did not exist at that point.
   */
  @FunctionalInterface
  public interface DigestVisitor {
    void visit(int bucket, @Nullable Hash128 before, @Nullable Hash128 after);
  }

  /** Visits every record that the entry wrote in the column families covered by the digest. */
  public void forEachDigestChange(DigestVisitor visitor) {
    deletedHashes.forEach((bucket, sum) -> visitor.visit(bucket, sum, null));
    for (ColumnFamily columnFamily : COLUMN_FAMILIES) {
      if (!columnFamily.digested()) {
        continue;
      }
      for (Slot slot : slots(columnFamily).all()) {
        if (slot.written && !slot.isNoOp()) {
          visitor.visit(RecordHasher.bucket(slot.key), slot.base, hash(columnFamily, slot));
        }
      }
    }
  }

  private @Nullable Hash128 hash(ColumnFamily columnFamily, Slot slot) {
    Bytes value = slot.value;
    if (value == null || slot.hash != null) {
      return slot.hash;
    }
    return hasher.of(columnFamily, slot.key, value);
  }

  /** Returns whether the entry wrote a key with the given prefix. */
  public boolean hasWrittenPrefix(ColumnFamily columnFamily, Bytes prefix) {
    for (Slot slot : slots(columnFamily).all()) {
      if (slot.written && slot.key.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the batch has so many records that it should be written to RocksDB on its own.
   */
  boolean isLarge() {
    int records = appended.size();
    for (BatchIndex batchIndex : slots.values()) {
      records += batchIndex.all().size();
    }
    return records > WriteBuffer.MAX_RECORDS;
  }

  /**
   * Transfers all writes to the write buffer. The batch must not be modified afterward.
   *
   * @return the total size of the keys and values, in bytes
   */
  long moveTo(WriteBuffer buffer) {
    long before = buffer.bytes();

    for (ColumnFamily columnFamily : COLUMN_FAMILIES) {
      for (Slot slot : slots(columnFamily).all()) {
        if (slot.written && !slot.isNoOp()) {
          Bytes value = slot.value;
          if (value == null) {
            buffer.delete(columnFamily, slot.key);
          } else {
            buffer.put(columnFamily, slot.key, value);
          }
        }
      }
    }
    for (Appended record : appended) {
      buffer.append(record.columnFamily, record.key, record.value);
    }
    return buffer.bytes() - before + stagedBytes;
  }

  /** Returns whether the write buffer, which copies a batch twice on the heap, must be bypassed. */
  boolean bypassesBuffer() {
    return hasDeletedRanges() || retainedBytes > MAX_BUFFERED_BYTES;
  }

  /** Like {@link #moveTo(WriteBuffer)}, for a batch in native memory. */
  long moveTo(WriteBatch writes) throws RocksDBException {
    for (Range<Bytes> range : deletedKeys.asRanges()) {
      writes.deleteRange(
          store.family(ColumnFamily.KV),
          range.lowerEndpoint().array(),
          range.upperEndpoint().array());
    }
    for (Appended record : appended) {
      writes.put(store.family(record.columnFamily), record.key.array(), record.value.array());
    }
    for (ColumnFamily columnFamily : COLUMN_FAMILIES) {
      for (Slot slot : slots(columnFamily).all()) {
        Bytes value = slot.value;
        if (value != null) {
          writes.put(store.family(columnFamily), slot.key.array(), value.array());
        } else if (slot.written && !slot.isNoOp()) {
          writes.delete(store.family(columnFamily), slot.key.array());
        }
      }
    }
    return writes.getDataSize() + stagedBytes;
  }

  private BatchIndex slots(ColumnFamily columnFamily) {
    return Objects.requireNonNull(slots.get(columnFamily));
  }
}
