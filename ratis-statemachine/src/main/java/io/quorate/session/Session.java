package io.quorate.session;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state of a session: its header and an index of its recorded results. Between log
 * entries it can be rebuilt entirely from stored data, so evicting and reloading it does not affect
 * results. Not thread-safe.
 */
final class Session {
  final long id;
  SessionHeader header;

  /** The sequence number up to which the client has received all results. */
  long acknowledged;

  /**
   * The last persisted value of {@link #acknowledged}, the sequence number up to which the client
   * has received all results.
   */
  long storedAcknowledged;

  /**
   * The total size in bytes of the operation results that this session retains for deduplicating
   * retries.
   */
  long bytes;

  private final TreeMap<Long, ResultRecord> byLastSequence = new TreeMap<>();
  private final Map<Long, ResultRecord> bySequence = new LinkedHashMap<>();

  /**
   * The results produced by the current log entry, which are stored as one record when the entry is
   * complete.
   */
  private final Map<Long, OperationResult> pending = new LinkedHashMap<>();

  /** The part of {@link #bytes} that the current log entry has added. */
  private long pendingBytes;

  private Session(long id, SessionHeader header) {
    this.id = id;
    this.header = header;
  }

  static @Nullable Session load(StateReader state, long id, RecordHasher hasher) {
    Bytes stored = state.get(ColumnFamily.SESSION, Keyspace.sessionHeader(id));
    if (stored == null) {
      return null;
    }
    var session = new Session(id, SessionHeader.decode(stored));
    session.acknowledged = session.header.acknowledged();
    StateReader.Visitor results =
        (key, value) -> {
          Bytes record = value.bytes();
          Hash128 hash = hasher.compute(ColumnFamily.SESSION, key, record.array());
          session.add(ResultRecord.of(key, record, hash));
          session.acknowledged = Math.max(session.acknowledged, ResultRecord.acknowledged(record));
          return true;
        };
    state.scanPrefix(ColumnFamily.SESSION, Keyspace.sessionTombstones(id), results);
    state.scanPrefix(ColumnFamily.SESSION, Keyspace.sessionEntries(id), results);
    session.storedAcknowledged = session.acknowledged;
    return session;
  }

  boolean aliveAt(long timeMs) {
    return !header.ended() && header.expiresMs() > timeMs;
  }

  /**
   * Returns the number of operation results that this session retains for deduplicating retries.
   */
  int results() {
    return bySequence.size() + pending.size();
  }

  /**
   * Returns the highest operation sequence number that this session has used, counting both stored
   * results and results that the client has acknowledged. Must not be called while a log entry is
   * being applied.
   */
  long lastSequence() {
    return byLastSequence.isEmpty()
        ? acknowledged
        : Math.max(acknowledged, byLastSequence.lastKey());
  }

  boolean hasResult(long sequence) {
    return bySequence.containsKey(sequence) || pending.containsKey(sequence);
  }

  /**
   * Returns the recorded result for a sequence number, which must be present.
   *
   * @param index the index of the log entry that is being applied
   * @param reader a function that reads a key from the session column family
   */
  RecordedResult result(long sequence, long index, UnaryOperator<Bytes> reader) {
    OperationResult pendingResult = pending.get(sequence);
    if (pendingResult != null) {
      return new RecordedResult(index, pendingResult);
    }
    ResultRecord record = Objects.requireNonNull(bySequence.get(sequence));
    return record.find(sequence, reader.apply(record.key()));
  }

  void add(ResultRecord record) {
    byLastSequence.put(record.lastSequence(), record);
    for (long sequence : record.sequences()) {
      bySequence.put(sequence, record);
    }
    bytes += record.bytes();
  }

  /**
   * Buffers an operation's result, which is stored after the current log entry has been applied.
   */
  void addPending(long sequence, OperationResult result) {
    pending.put(sequence, result);
    pendingBytes += ResultRecord.bytesOf(result);
    bytes += ResultRecord.bytesOf(result);
  }

  /** Returns the sequence numbers of the results produced by the current log entry. */
  List<Long> pending() {
    return List.copyOf(pending.keySet());
  }

  /**
   * Removes the results that the current log entry produced for this session, and returns them
   * encoded as one record. The caller must store the record and then register it with {@link #add}.
   */
  Bytes takePending() {
    Bytes record = ResultRecord.encode(acknowledged, pending);
    // A result that was replaced within the entry has been counted, but is not in the record.
    bytes -= pendingBytes;
    pendingBytes = 0;
    pending.clear();
    return record;
  }

  /**
   * Removes and returns a record of operation results whose sequence numbers are all at most {@code
   * sequence}. Returns null if there is no such record.
   */
  @Nullable ResultRecord pollUpTo(long sequence) {
    var first = byLastSequence.firstEntry();
    if (first == null || first.getKey() > sequence) {
      return null;
    }
    byLastSequence.remove(first.getKey());
    ResultRecord record = first.getValue();
    record.sequences().forEach(bySequence::remove);
    bytes -= record.bytes();
    return record;
  }
}
