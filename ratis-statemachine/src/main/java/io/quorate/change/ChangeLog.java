package io.quorate.change;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.internal.v1.Changes;
import io.quorate.proto.internal.v1.CollectionChange;
import io.quorate.proto.internal.v1.DocumentChange;
import io.quorate.proto.internal.v1.LeaseChange;
import io.quorate.proto.internal.v1.SessionChange;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.WriteTarget;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RocksStore;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appends changes to the change log and trims it to its retention limits.
 *
 * <p>All changes of a log entry are stored under one key, so an entry with hundreds of operations
 * costs a single write. Only a large operation is stored in parts, which are written ahead of its
 * batch. Readers ignore them until the batch advances {@link #next}. Changes are grouped into
 * segments whose counts and sizes are tracked. Trimming drops the oldest segments by advancing
 * {@link #first} past them, without reading or deleting any changes. The trimmed data stays on
 * disk, unreachable, until {@link RocksStore#dropFiles} finds a file that contains nothing else.
 *
 * <p>A segment is closed when it reaches 1/64 of a limit, if not earlier. The log may therefore
 * retain slightly less than its limits allow, but never more. The exception is the age limit,
 * because cluster time advances only when an entry is applied.
 *
 * <p>The counters and the segment list in memory mirror the stored state. If a batch fails to be
 * written, discard this instance and open a new one.
 *
 * <p>Not thread-safe; used only by the apply thread.
 */
public final class ChangeLog {
  private static final int SEGMENTS_PER_LIMIT = 64;
  private static final int MAX_SEGMENT_RECORDS = 1024;
  private static final int MAX_PART_CHANGES = 512;
  private static final int MAX_PART_BYTES = 256 << 10;
  private static final int MAX_CHECKED_CHANGES = 16_384;
  private static final long MAX_CHECKED_BYTES = 32 << 20;

  /**
   * The maximum number of old change log segments removed while one Raft entry is applied. This is
   * enough to prevent a backlog, because an entry adds at most two segments.
   */
  private static final int MAX_TRIMMED_PER_ENTRY = 16;

  /**
   * The bytes that closing a segment counts toward the work limit of an entry. The value is part of
   * the entry version, so it must not follow the size of the stored segment.
   */
  private static final int SEGMENT_WORK_BYTES = 9 + 24;

  /**
   * A closed segment of the change log, covering records {@code first} to {@code first + count -
   * 1}.
   */
  private record Segment(long first, long count, long bytes, long lastTimeMs, ChangePosition last) {
    static Segment decode(long first, Bytes stored) {
      ByteBuffer buffer = ByteBuffer.wrap(stored.array());
      return new Segment(
          first, buffer.getLong(), buffer.getLong(), buffer.getLong(), ChangePosition.read(buffer));
    }

    Bytes encode() {
      ByteBuffer buffer = ByteBuffer.allocate(24 + ChangePosition.BYTES);
      return Bytes.wrap(
          last.writeTo(buffer.putLong(count).putLong(bytes).putLong(lastTimeMs)).array());
    }
  }

  /** The sequence number of the oldest change that is still retained. */
  private long first = 1;

  /** The sequence number that the next change will get. */
  private long next = 1;

  /** The total size of the retained changes, in bytes. */
  private long bytes;

  /** The sequence number of the first change in the segment that is being appended to. */
  private long openFirst = 1;

  private long openBytes;

  /** The cluster time of the first change in the segment that is being appended to. */
  private long openFirstMs;

  /** The cluster time of the last change in the segment that is being appended to. */
  private long openLastMs;

  /** The position of the change before {@link #next}, even if it has been trimmed. */
  private ChangePosition lastAppended = ChangePosition.NONE;

  /**
   * The position of the change before {@link #first}. It shows whether a reader that knows only a
   * revision has missed any changes.
   */
  private ChangePosition lastTrimmed = ChangePosition.NONE;

  /** Whether the disks were full when {@link #lastTrimmed} was removed. */
  private boolean trimmedOnFullDisks;

  private final Deque<Segment> segments = new ArrayDeque<>();

  /** The segments that the current entry has closed, which are stored after its last command. */
  private final List<Segment> closed = new ArrayList<>();

  /** The changes made so far by the operation that is being applied. */
  private final List<Change.Builder> pending = new ArrayList<>();

  /** The changes made by the earlier operations of the current log entry. */
  private final List<Change> entryChanges = new ArrayList<>();

  /** The size of {@link #pending}. It is outdated while that list is empty. */
  private long pendingBytes;

  private boolean dirty;

  /** Whether the store may have parts of a large operation that a crash or an error interrupted. */
  private boolean mayHaveStaleParts = true;

  private ChangeLog() {}

  /**
   * Loads the change log for reading only. The list of segments is not loaded, because only writers
   * need it.
   */
  public static ChangeLog load(StateReader state) {
    var log = new ChangeLog();
    Bytes stored = state.get(ColumnFamily.META, Keyspace.CHANGE_LOG_KEY);
    if (stored != null) {
      ByteBuffer buffer = ByteBuffer.wrap(stored.array());
      log.first = buffer.getLong();
      log.next = buffer.getLong();
      log.bytes = buffer.getLong();
      log.openFirst = buffer.getLong();
      log.openBytes = buffer.getLong();
      log.openFirstMs = buffer.getLong();
      log.openLastMs = buffer.getLong();
      log.lastAppended = ChangePosition.read(buffer);
      log.lastTrimmed = ChangePosition.read(buffer);
      log.trimmedOnFullDisks = buffer.get() != 0;
    }
    return log;
  }

  /**
   * Loads the change log's sequence numbers and list of segments from the store, so that changes
   * can be appended.
   */
  public static ChangeLog open(StateReader state) {
    ChangeLog log = load(state);
    state.scanPrefix(
        ColumnFamily.META,
        Keyspace.CHANGE_SEGMENTS,
        (key, value) -> log.segments.add(Segment.decode(Keyspace.firstNumber(key), value.bytes())));
    return log;
  }

  /**
   * Returns the counter (sequence number) of the oldest retained change, or {@link #next} if the
   * change log is empty.
   */
  public long first() {
    return first;
  }

  /** Returns the counter (sequence number) that the next change will get. */
  public long next() {
    return next;
  }

  public ChangePosition lastAppended() {
    return lastAppended;
  }

  public ChangePosition lastTrimmed() {
    return lastTrimmed;
  }

  public boolean trimmedOnFullDisks() {
    return trimmedOnFullDisks;
  }

  public long bytes() {
    return bytes;
  }

  public void put(KeyValue record, ByteString value, Batch batch) {
    add(
        Change.newBuilder().setPut(record.toProto(value)),
        record.key().size() + value.size(),
        batch);
  }

  public void delete(KeyValue record, boolean expired, Batch batch) {
    add(
        Change.newBuilder().setDelete(record.toProto()).setExpired(expired),
        record.key().size(),
        batch);
  }

  /** Adds the replaced or deleted record to the change that was just recorded. */
  public void previous(KeyValue record, Batch batch) {
    batch.budget().extendWrite(record.key().size() + record.value().size());
    pendingBytes += record.key().size() + record.value().size();
    pending.getLast().setPrevious(record.toProto());
  }

  public void lease(long leaseId, long ttlMs, String kind, Batch batch) {
    add(
        Change.newBuilder()
            .setLease(LeaseChange.newBuilder().setLeaseId(leaseId).setTtlMs(ttlMs).setKind(kind)),
        0,
        batch);
  }

  public void session(long sessionId, String kind, long sequence, Batch batch) {
    add(
        Change.newBuilder()
            .setSession(
                SessionChange.newBuilder()
                    .setSessionId(sessionId)
                    .setKind(kind)
                    .setSequence(sequence)),
        0,
        batch);
  }

  /**
   * Records that a document was written or deleted.
   *
   * @param document the new document or, for a delete, the old document without its metadata or
   *     vector
   * @param oldVectorHash the hash of the previous vector, or {@link Hash128#ZERO} if there was none
   * @param newVectorHash the hash of the new vector, or {@link Hash128#ZERO} if there is none
   */
  public void document(
      String collection,
      Document document,
      boolean deleted,
      boolean partial,
      Hash128 oldVectorHash,
      Hash128 newVectorHash,
      Batch batch) {
    var change =
        DocumentChange.newBuilder()
            .setCollection(collection)
            .setDocument(document)
            .setDeleted(deleted)
            .setPartial(partial);
    // The flag keeps a watcher from erasing the vector by writing the document back.
    if (!newVectorHash.equals(Hash128.ZERO)) {
      change.getDocumentBuilder().setVectorOmitted(true);
    }
    if (!oldVectorHash.equals(newVectorHash)) {
      change.setPreviousVector(bytes(oldVectorHash)).setVector(bytes(newVectorHash));
    }
    add(Change.newBuilder().setDocument(change), document.getSerializedSize(), batch);
  }

  private static ByteString bytes(Hash128 hash) {
    return hash.equals(Hash128.ZERO) ? ByteString.EMPTY : ByteString.copyFrom(hash.bytes());
  }

  public void collection(Collection collection, boolean dropped, Batch batch) {
    add(
        Change.newBuilder()
            .setCollection(
                CollectionChange.newBuilder().setCollection(collection).setDropped(dropped)),
        collection.getSerializedSize(),
        batch);
  }

  /**
   * Records the keys and documents that the current operation tried to delete, even if they did not
   * exist. Call this method after recording the operation's other changes. {@link DeleteTargets}
   * explains why these are recorded.
   */
  public void deleteTargets(List<WriteTarget> targets) {
    if (!targets.isEmpty()) {
      if (pending.isEmpty()) {
        pending.add(Change.newBuilder());
      }
      pending.getLast().addAllDeleteTargets(targets);
    }
  }

  /** Returns whether the current operation has changed a key, a document or a collection. */
  public boolean hasDataChanges() {
    for (Change.Builder change : pending) {
      if (change.hasPut() || change.hasDelete() || change.hasDocument() || change.hasCollection()) {
        return true;
      }
    }
    return false;
  }

  private void add(Change.Builder change, int payloadBytes, Batch batch) {
    batch.budget().write(payloadBytes);
    if (pending.isEmpty()) {
      pendingBytes = 0;
    }
    if (!batch.budget().isLarge()) {
      batch.onRollBack(pending::removeLast);
    } else if (pending.isEmpty()) {
      batch.onRollBack(restorer(batch));
    } else if (pending.size() >= MAX_PART_CHANGES || pendingBytes >= MAX_PART_BYTES) {
      stagePart(batch);
    }
    pending.add(change);
    pendingBytes += payloadBytes;
  }

  /** Stores the pending changes of a large operation, which is the first one in its entry. */
  private void stagePart(Batch batch) {
    storeEntryChanges(batch);
    pending.forEach(change -> append(stamp(change, batch, 0, batch.revision()).build(), batch));
    batch.stage(ColumnFamily.CHANGE, Keyspace.change(next - 1), takeEntryChanges());
    pending.clear();
    pendingBytes = 0;
  }

  /** Returns an action that undoes all changes of the large operation that is about to start. */
  private Runnable restorer(Batch batch) {
    long nextBefore = next;
    long bytesBefore = bytes;
    long lastMsBefore = openLastMs;
    return () -> {
      if (next > nextBefore) {
        batch.discardStaged(ColumnFamily.CHANGE, Keyspace.change(nextBefore));
      }
      next = nextBefore;
      openBytes -= bytes - bytesBefore;
      bytes = bytesBefore;
      openLastMs = lastMsBefore;
      pending.clear();
    };
  }

  private static Change.Builder stamp(
      Change.Builder change, Batch batch, int operation, long revision) {
    return change
        .setIndex(batch.index())
        .setTerm(batch.term())
        .setTimeMs(batch.timeMs())
        .setWallMs(batch.wallMs())
        .setOperation(operation)
        .setRevision(revision);
  }

  private void storeEntryChanges(Batch batch) {
    if (!entryChanges.isEmpty()) {
      lastAppended = ChangePosition.of(entryChanges.getLast());
      batch.append(ColumnFamily.CHANGE, Keyspace.change(next - 1), takeEntryChanges());
    }
  }

  private Bytes takeEntryChanges() {
    byte[] record = Changes.newBuilder().addAllChanges(entryChanges).build().toByteArray();
    entryChanges.clear();
    return Bytes.wrap(record);
  }

  /**
   * Appends the changes of the current operation to the change log. An operation that can be
   * retried gets a record even if it changed nothing, so that a replay of rolled-back writes can
   * tell that its client has received an answer.
   *
   * @param operation the position of the operation in its log entry
   * @param revision the revision of the state after the operation
   * @param request the operation's identity across retries, or null if it has none
   */
  public void endOperation(
      Batch batch,
      int operation,
      long revision,
      @Nullable RequestId request,
      @Nullable OperationResult result) {
    if (request != null && pending.isEmpty()) {
      pending.add(Change.newBuilder());
    }
    for (int i = 0; i < pending.size(); i++) {
      boolean last = i == pending.size() - 1;
      Change.Builder change = stamp(pending.get(i), batch, operation, revision).setLast(last);
      if (request != null) {
        change.setRequest(request);
      }
      if (last && result != null) {
        change.setResult(result);
      }
      append(change.build(), batch);
    }
    pending.clear();
  }

  /**
   * Returns true if it is certain that no change from counter {@code from} on has applied, rejected
   * or canceled one of the requests. The result is false if the changes are too many to read while
   * an entry is applied.
   *
   * @param stored the state before the current entry
   */
  public boolean hasNoneOf(Set<RequestId> requests, long from, StateReader stored) {
    if (from < first || next - from > MAX_CHECKED_CHANGES) {
      return false;
    }
    List<ChangeRecord> earlier =
        ChangeLogReader.from(stored, from, MAX_CHECKED_CHANGES, MAX_CHECKED_BYTES);
    return from + earlier.size() + entryChanges.size() == next
        && Stream.concat(earlier.stream().map(ChangeRecord::change), entryChanges.stream())
            .noneMatch(change -> requests.contains(ChangeHeaders.request(change)));
  }

  private void append(Change change, Batch batch) {
    if (next == openFirst) {
      openFirstMs = batch.timeMs();
    }
    openLastMs = batch.timeMs();
    entryChanges.add(change);
    next++;
    bytes += change.getSerializedSize();
    openBytes += change.getSerializedSize();
    dirty = true;
  }

  /**
   * Prepares the change log for the next Raft entry, and closes the current segment if that segment
   * has reached its maximum age. Retention removes only whole segments, so appending to an old
   * segment would keep its changes for too long.
   */
  public void beginEntry(Batch batch, ChangeLogRetention limits) {
    if (mayHaveStaleParts) {
      batch.discardStaged(ColumnFamily.CHANGE, Keyspace.change(next));
      mayHaveStaleParts = false;
    }
    if (next > openFirst && batch.timeMs() - openFirstMs >= limits.ageMs() / SEGMENTS_PER_LIMIT) {
      closeSegment(batch);
    }
  }

  private void closeSegment(Batch batch) {
    var segment = new Segment(openFirst, next - openFirst, openBytes, openLastMs, lastAppended);
    batch.budget().write(SEGMENT_WORK_BYTES);
    closed.add(segment);
    segments.add(segment);
    openFirst = next;
    openBytes = 0;
    dirty = true;
  }

  /**
   * Completes a Raft entry: adds its changes to the batch, closes the current segment if it is
   * full, and removes the segments that exceed the retention limits.
   */
  public void endEntry(Batch batch, ChangeLogRetention limits) {
    storeEntryChanges(batch);
    long maxRecords =
        Math.min(MAX_SEGMENT_RECORDS, Math.max(1, limits.operations() / SEGMENTS_PER_LIMIT));
    if (next - openFirst >= maxRecords
        || openBytes >= Math.max(1, limits.bytes() / SEGMENTS_PER_LIMIT)) {
      closeSegment(batch);
    }
    for (Segment segment : closed) {
      batch.put(ColumnFamily.META, Keyspace.changeSegment(segment.first), segment.encode());
    }
    closed.clear();
    int remaining = MAX_TRIMMED_PER_ENTRY;
    long previousFirst = first;
    while (remaining > 0
        && !segments.isEmpty()
        && exceedsLimits(segments.getFirst(), batch.timeMs(), limits)) {
      Segment oldest = segments.removeFirst();
      batch.delete(ColumnFamily.META, Keyspace.changeSegment(oldest.first));
      bytes -= oldest.bytes;
      first = oldest.first + oldest.count;
      lastTrimmed = oldest.last;
      trimmedOnFullDisks = limits.disksFull();
      remaining--;
    }
    if (dirty || first > previousFirst) {
      batch.put(ColumnFamily.META, Keyspace.CHANGE_LOG_KEY, counters());
      dirty = false;
    }
  }

  /**
   * Removes all records from the change log. To readers, the records appear to have passed the
   * retention limit.
   *
   * @return the sequence number that will be assigned to the next record
   */
  public long clear(Batch batch) {
    for (Segment segment : segments) {
      batch.delete(ColumnFamily.META, Keyspace.changeSegment(segment.first));
    }
    segments.clear();
    lastAppended = new ChangePosition(batch.term(), batch.index(), 0, lastAppended.revision());
    lastTrimmed = lastAppended;
    trimmedOnFullDisks = false;
    first = next;
    openFirst = next;
    bytes = 0;
    openBytes = 0;
    batch.put(ColumnFamily.META, Keyspace.CHANGE_LOG_KEY, counters());
    return next;
  }

  private boolean exceedsLimits(Segment oldest, long timeMs, ChangeLogRetention limits) {
    boolean exempt =
        limits.keepsLastRevision() && oldest.last.revision() == lastAppended.revision();
    return next - first > limits.operations()
        || bytes > limits.bytes()
        || (!exempt && timeMs - oldest.lastTimeMs > limits.ageMs());
  }

  private Bytes counters() {
    ByteBuffer buffer =
        ByteBuffer.allocate(57 + 2 * ChangePosition.BYTES)
            .putLong(first)
            .putLong(next)
            .putLong(bytes)
            .putLong(openFirst)
            .putLong(openBytes)
            .putLong(openFirstMs)
            .putLong(openLastMs);
    lastTrimmed.writeTo(lastAppended.writeTo(buffer)).put((byte) (trimmedOnFullDisks ? 1 : 0));
    return Bytes.wrap(buffer.array());
  }
}
