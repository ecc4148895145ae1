package io.quorate.session;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.CloseSession;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.Replay;
import io.quorate.proto.v1.Resolve;
import io.quorate.proto.v1.SessionResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies session operations and deduplicates the operations of each session. Recently used
 * sessions are cached with an index of their results, so detecting duplicates and deleting
 * acknowledged results requires no reads.
 *
 * <p>If a batch fails to be written, replace this instance with a new one. Not thread-safe.
 */
public final class SessionTable {
  /** Receives session events so that they can be recorded in the change log. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Called when a session is opened, is closed or expires, or when one of its operations is
     * abandoned. An operation is abandoned (canceled) if the client asks for its outcome before it
     * has been applied.
     *
     * @param kind the event: "opened", "closed", "expired" or "abandoned"
     * @param sequence the sequence number of the abandoned operation, or 0 for other events
     */
    void changed(long sessionId, String kind, long sequence, Batch batch);
  }

  /**
   * The maximum number of acknowledged results that one operation deletes from its session. Later
   * operations delete the rest.
   */
  private static final int MAX_DROPPED_PER_OPERATION = 256;

  /** An upper bound on the stored size of a put result that has no previous value. */
  private static final int MAX_PUT_RESULT_BYTES = 128;

  /** How far replays may exceed a session's limits. A full session still has room for a replay. */
  private static final long REPLAY_FACTOR = 3;

  private static final int MAX_CACHED_SESSIONS = 10_000;

  /** A result takes up to 260 bytes. The cache affects no outcome, so nodes may differ here. */
  private static final int MAX_CACHED_RESULTS =
      Math.clamp(Runtime.getRuntime().maxMemory() / 4096, 40_000, 200_000);

  private final Listener effects;
  private final Consumer<String> onDenied;
  private final LinkedHashMap<Long, Session> cache = new LinkedHashMap<>(16, 0.75f, true);
  private int cachedResults;

  /** The key of the result record that the current log entry read most recently. */
  private @Nullable Bytes lastReadKey;

  private @Nullable Bytes lastRead;

  /** The sessions that have results from the current log entry that are not stored yet. */
  private final Set<Session> dirtySessions = new LinkedHashSet<>();

  /** The sessions that the current log entry has used. */
  private final Set<Session> usedSessions = new LinkedHashSet<>();

  /**
   * Creates a table with an empty cache.
   *
   * @param onDenied receives the description of a session that a requester may not use
   */
  public SessionTable(Listener effects, Consumer<String> onDenied) {
    this.effects = effects;
    this.onDenied = onDenied;
  }

  /**
   * Checks an operation against its session before it is applied. Returns the recorded result for a
   * duplicate, or a rejection if the session cannot accept the operation. Returns empty if the
   * caller should apply the operation and then call {@link #record} or {@link #defer}.
   */
  public Optional<AppliedCommand> precheck(
      ProposedCommand proposed, Batch batch, SessionLimits limits) {
    Session session = find(proposed.sessionId(), batch);
    if (session == null || !isUsable(session, proposed.requester(), batch)) {
      return Optional.of(rejected(batch, expired(proposed.sessionId())));
    }
    touch(session, batch, limits);
    acknowledge(session, proposed.acknowledged(), batch);
    Optional<AppliedCommand> outcome = precheck(session, proposed.sequence(), batch, limits);
    if (outcome.isPresent()) {
      storeAcknowledged(session, batch);
    }
    return outcome;
  }

  /**
   * Handles an operation that passed {@link #precheck} but was then postponed to a later log entry.
   * The precheck has already deleted the results that the client acknowledged. This method persists
   * the acknowledged sequence number, so that retries of those older operations are still rejected.
   */
  public void defer(ProposedCommand proposed, Batch batch) {
    storeAcknowledged(Objects.requireNonNull(find(proposed.sessionId(), batch)), batch);
  }

  /**
   * Returns whether a session is alive and the requester may use it. The command's result must not
   * reveal which of the two conditions failed.
   */
  private boolean isUsable(Session session, Requester requester, Batch batch) {
    countLoad(session, batch);
    if (!session.aliveAt(batch.timeMs())) {
      return false;
    }
    boolean allowed = requester.mayUse(session.header.owner());
    if (!allowed) {
      onDenied.accept("session " + session.id);
    }
    return allowed;
  }

  /** Bounds the results that one entry loads. The count must not depend on what is cached. */
  private void countLoad(Session session, Batch batch) {
    if (usedSessions.add(session)) {
      batch.budget().decode(session.results());
      if (batch.version() >= 2) {
        batch.budget().read(session.bytes);
      }
    }
  }

  private static void storeAcknowledged(Session session, Batch batch) {
    if (session.acknowledged > session.storedAcknowledged) {
      writeHeader(session, batch);
    }
  }

  private Optional<AppliedCommand> precheck(
      Session session, long sequence, Batch batch, SessionLimits limits) {
    if (sequence <= session.acknowledged) {
      return Optional.of(rejected(batch, stale(session, sequence)));
    }
    if (session.hasResult(sequence)) {
      return Optional.of(result(session, sequence, batch).toAppliedCommand());
    }
    if (session.results() >= limits.maxResults() || session.bytes >= limits.maxBytes()) {
      return Optional.of(
          rejected(
              batch,
              Results.rejected(
                  ErrorCode.OVERLOADED,
                  "session "
                      + session.id
                      + " has "
                      + session.results()
                      + " results of "
                      + session.bytes
                      + " bytes that its client has not acknowledged; at most "
                      + limits.maxResults()
                      + " and "
                      + limits.maxBytes()
                      + " bytes are allowed")));
    }
    return Optional.empty();
  }

  /**
   * Returns how many more puts the session can accept before it reaches its limit on unacknowledged
   * results. Returns {@link SessionCapacity#NONE} if the session is not cached, is closed or has
   * expired. Must not be called while a log entry is being applied.
   */
  public SessionCapacity capacity(long sessionId, long timeMs, SessionLimits limits) {
    Session session = cache.get(sessionId);
    if (session == null || !session.aliveAt(timeMs)) {
      return SessionCapacity.NONE;
    }
    return new SessionCapacity(
        session.lastSequence(),
        Math.min(
            limits.maxResults() - session.results(),
            (limits.maxBytes() - session.bytes) / MAX_PUT_RESULT_BYTES),
        session.header.owner());
  }

  private static AppliedCommand rejected(Batch batch, OperationResult rejection) {
    return new AppliedCommand(rejection, batch.index(), false);
  }

  /**
   * Stores the result of an applied operation in its session, so that a retry receives the same
   * result. Does nothing if the operation closed its own session.
   */
  public void record(ProposedCommand proposed, OperationResult result, Batch batch) {
    Session session = find(proposed.sessionId(), batch);
    if (session != null && !session.header.ended()) {
      addResult(session, proposed.sequence(), result, batch);
    }
  }

  /** Returns why the sessions cannot store the results of a replay, or null if they can. */
  public @Nullable OperationResult checkReplay(Replay replay, Batch batch, SessionLimits limits) {
    for (RecordedRequest request : replay.getRequestsList()) {
      Session session = find(request.getId().getSessionId(), batch);
      if (session == null) {
        continue;
      }
      countLoad(session, batch);
      if (batch.budget().isExhausted()) {
        return batch.budget().rejection();
      }
      if (session.results() >= REPLAY_FACTOR * limits.maxResults()
          || session.bytes >= REPLAY_FACTOR * limits.maxBytes()) {
        return Results.rejected(
            ErrorCode.REFUSED,
            "session %s has %s results of %s bytes, and cannot store more until its client acknowledges them"
                .formatted(session.id, session.results(), session.bytes));
      }
    }
    return null;
  }

  /**
   * Deduplicates the retries of a rolled-back operation whose effect has been restored. Does
   * nothing if a retry could not be applied anyway.
   *
   * @param result the original result, or null if the client had acknowledged it
   */
  public void recordReplayed(
      long sessionId, long sequence, @Nullable OperationResult result, Batch batch) {
    Session session = find(sessionId, batch);
    if (session == null
        || !session.aliveAt(batch.timeMs())
        || sequence <= session.acknowledged
        || session.hasResult(sequence)) {
      return;
    }
    if (result == null) {
      acknowledge(session, sequence, batch);
      storeAcknowledged(session, batch);
    } else {
      addResult(session, sequence, result, batch);
    }
  }

  private void addResult(
      Session session, long sequence, @Nullable OperationResult result, Batch batch) {
    if (result != null) {
      session.addPending(sequence, result);
      dirtySessions.add(session);
    } else {
      Bytes key = Keyspace.sessionTombstone(session.id, sequence);
      Bytes record = ResultRecord.encodeTombstone(session.acknowledged, batch.index());
      session.add(ResultRecord.of(key, record, store(key, record, batch)));
    }
    session.storedAcknowledged = session.acknowledged;
    cachedResults++;
  }

  private RecordedResult result(Session session, long sequence, Batch batch) {
    return session.result(sequence, batch.index(), key -> readRecord(key, batch));
  }

  /**
   * Reads a result record. The last record read is cached, because after a failover a client
   * typically retries all operations of one record.
   */
  private Bytes readRecord(Bytes key, Batch batch) {
    Bytes value = lastRead;
    if (value == null || !Objects.equals(key, lastReadKey)) {
      value = Objects.requireNonNull(batch.get(ColumnFamily.SESSION, key));
      batch.budget().read(value.size());
      lastReadKey = key;
      lastRead = value;
    }
    return value;
  }

  /** Adds a result record to the batch and returns its hash. */
  private static Hash128 store(Bytes key, Bytes record, Batch batch) {
    Hash128 hash = batch.hasher().compute(ColumnFamily.SESSION, key, record.array());
    batch.putNew(ColumnFamily.SESSION, key, record, hash);
    return hash;
  }

  /**
   * Opens a session. The command is rejected if the ID is in use, because two clients must never
   * share a session.
   */
  public OperationResult open(
      OpenSession open, long sessionId, String owner, Batch batch, SessionLimits limits) {
    if (find(sessionId, batch) != null) {
      // Report the ID collision as a retryable error, because a retry gets a different session ID.
      return Results.rejected(
          ErrorCode.OVERLOADED, "session " + sessionId + " already exists; open a new session");
    }
    var header =
        new SessionHeader(expiry(batch, limits), batch.timeMs(), 0, false, owner, open.getClient());
    batch.putNew(ColumnFamily.SESSION, Keyspace.sessionHeader(sessionId), header.encode());
    batch.putNew(
        ColumnFamily.SESSION, Keyspace.sessionExpiry(header.expiresMs(), sessionId), Bytes.EMPTY);
    effects.changed(sessionId, "opened", 0, batch);
    // Load the new session into the cache, so that its first operation finds it there.
    var _ = find(sessionId, batch);
    var result = SessionResult.newBuilder().setSessionId(sessionId).setTtlMs(limits.ttlMs());
    return OperationResult.newBuilder().setSession(result).build();
  }

  /**
   * Closes a session. Succeeds without any effect if the session is already closed or the requester
   * may not use it.
   */
  public OperationResult close(CloseSession close, Requester requester, Batch batch) {
    Session session = find(close.getSessionId(), batch);
    if (session != null && isUsable(session, requester, batch)) {
      endSession(session, "closed", batch);
      drop(session, Limits.KEYS_PER_CHUNK, batch);
    }
    return Results.DONE;
  }

  /**
   * Handles a client's request for the outcome of an earlier operation, such as a write that timed
   * out. Returns the stored outcome if there is one. Otherwise cancels the operation by recording a
   * tombstone, so that it can never be applied.
   *
   * @param resolveCommand the client's request, which must not ask about itself
   */
  public OperationResult resolve(
      Resolve resolve, ProposedCommand resolveCommand, Batch batch, SessionLimits limits) {
    if (resolve.getSessionId() == resolveCommand.sessionId()
        && resolve.getSequence() == resolveCommand.sequence()) {
      return Results.rejected(ErrorCode.INVALID_ARGUMENT, "an operation cannot resolve itself");
    }
    Session session = find(resolve.getSessionId(), batch);
    if (session == null || !isUsable(session, resolveCommand.requester(), batch)) {
      return expired(resolve.getSessionId());
    }
    if (resolve.getSequence() <= session.acknowledged) {
      return stale(session, resolve.getSequence());
    }
    if (session.hasResult(resolve.getSequence())) {
      return result(session, resolve.getSequence(), batch).toResolved(batch.version());
    }
    if (session.results() >= 2L * limits.maxResults()) {
      return Results.rejected(
          ErrorCode.OVERLOADED,
          "session "
              + session.id
              + " has "
              + session.results()
              + " results and tombstones, which is the limit; retry later");
    }
    addResult(session, resolve.getSequence(), null, batch);
    effects.changed(session.id, "abandoned", resolve.getSequence(), batch);
    return Results.NOT_APPLIED;
  }

  /**
   * Removes expired sessions and their stored results, earliest expiry first. Stops after deleting
   * the number of records that the command allows. Each result and each session counts as one
   * record.
   */
  public OperationResult expire(Command.ExpireSessions command, Batch batch) {
    int remaining = command.limit();
    for (long id : expiredIds(batch, command.limit())) {
      if (remaining <= 0 || batch.budget().isExhausted()) {
        break;
      }
      Session session =
          Objects.requireNonNull(find(id, batch), "expiry index refers to a missing session");
      // Count the read even if the session was cached, because every node must count the same
      // amount of work.
      batch.budget().read(session.bytes);
      if (!session.header.ended()) {
        endSession(session, "expired", batch);
      }
      remaining -= 1 + drop(session, remaining, batch);
    }
    return Results.DONE;
  }

  private static List<Long> expiredIds(Batch batch, int limit) {
    var ids = new ArrayList<Long>();
    batch.scanPrefix(
        ColumnFamily.SESSION,
        Keyspace.SESSION_EXPIRIES,
        (key, value) -> {
          if (Keyspace.firstNumber(key) <= batch.timeMs() && ids.size() < limit) {
            ids.add(Keyspace.secondNumber(key));
            return true;
          }
          return false;
        });
    return ids;
  }

  private void endSession(Session session, String kind, Batch batch) {
    batch.delete(
        ColumnFamily.SESSION, Keyspace.sessionExpiry(session.header.expiresMs(), session.id));
    session.header = session.header.endedAt(Math.min(session.header.expiresMs(), batch.timeMs()));
    batch.put(
        ColumnFamily.SESSION,
        Keyspace.sessionExpiry(session.header.expiresMs(), session.id),
        Bytes.EMPTY);
    writeHeader(session, batch);
    effects.changed(session.id, kind, 0, batch);
  }

  /**
   * Deletes results of a closed or expired session, and deletes the session itself once no results
   * remain. Returns the number of results deleted.
   */
  private int drop(Session session, int maxResults, Batch batch) {
    int dropped = dropResults(session, Long.MAX_VALUE, maxResults, batch);
    if (session.results() == 0) {
      batch.delete(
          ColumnFamily.SESSION, Keyspace.sessionExpiry(session.header.expiresMs(), session.id));
      batch.delete(ColumnFamily.SESSION, Keyspace.sessionHeader(session.id));
      cache.remove(session.id);
    }
    return dropped;
  }

  private void acknowledge(Session session, long upTo, Batch batch) {
    session.acknowledged = Math.max(session.acknowledged, upTo);
    dropResults(session, session.acknowledged, MAX_DROPPED_PER_OPERATION, batch);
  }

  private int dropResults(Session session, long upTo, int maxResults, Batch batch) {
    int dropped = 0;
    while (dropped < maxResults) {
      ResultRecord record = session.pollUpTo(upTo);
      if (record == null) {
        break;
      }
      batch.delete(ColumnFamily.SESSION, record.key(), record.hash());
      dropped += record.sequences().size();
    }
    cachedResults -= dropped;
    return dropped;
  }

  /**
   * Extends the session's expiry time. To avoid a write per operation, the expiry is updated only
   * after 1/16 of the TTL has passed.
   */
  private static void touch(Session session, Batch batch, SessionLimits limits) {
    if (session.header.expiresMs() - batch.timeMs() < limits.ttlMs()) {
      batch.delete(
          ColumnFamily.SESSION, Keyspace.sessionExpiry(session.header.expiresMs(), session.id));
      session.header = session.header.withExpiry(expiry(batch, limits));
      batch.put(
          ColumnFamily.SESSION,
          Keyspace.sessionExpiry(session.header.expiresMs(), session.id),
          Bytes.EMPTY);
      writeHeader(session, batch);
    }
  }

  private static long expiry(Batch batch, SessionLimits limits) {
    return batch.timeMs() + limits.ttlMs() + limits.ttlMs() / 16;
  }

  private static void writeHeader(Session session, Batch batch) {
    session.header = session.header.withAcknowledged(session.acknowledged);
    session.storedAcknowledged = session.acknowledged;
    batch.put(ColumnFamily.SESSION, Keyspace.sessionHeader(session.id), session.header.encode());
  }

  private @Nullable Session find(long id, Batch batch) {
    Session session = cache.get(id);
    if (session == null) {
      session = Session.load(batch, id, batch.hasher());
      if (session != null) {
        cache.put(id, session);
        cachedResults += session.results();
      }
    }
    return session;
  }

  /**
   * Stores the results of the current log entry, and evicts the least recently used sessions if the
   * cache is over its limits.
   */
  public void endEntry(Batch batch) {
    for (Session session : dirtySessions) {
      Bytes key = Keyspace.sessionEntry(session.id, batch.index());
      List<Long> sequences = session.pending();
      Bytes record = session.takePending();
      session.add(ResultRecord.of(key, record, sequences, store(key, record, batch)));
    }
    dirtySessions.clear();
    usedSessions.clear();
    lastReadKey = null;
    lastRead = null;
    var oldest = cache.values().iterator();
    while ((cache.size() > MAX_CACHED_SESSIONS || cachedResults > MAX_CACHED_RESULTS)
        && oldest.hasNext()) {
      cachedResults -= oldest.next().results();
      oldest.remove();
    }
  }

  private static OperationResult expired(long sessionId) {
    return Results.rejected(
        ErrorCode.SESSION_EXPIRED, "session " + sessionId + " is unknown, closed or expired");
  }

  private static OperationResult stale(Session session, long sequence) {
    return Results.rejected(
        ErrorCode.STALE_SEQUENCE,
        "sequence "
            + sequence
            + " of session "
            + session.id
            + " is not above "
            + session.acknowledged
            + ", up to which the client has acknowledged");
  }
}
