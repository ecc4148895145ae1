package io.quorate.engine;

import io.quorate.change.ChangeHeaders;
import io.quorate.change.ChangeLog;
import io.quorate.change.ChangeLogReader;
import io.quorate.change.ChangePosition;
import io.quorate.change.ChangeRecord;
import io.quorate.cluster.ClusterTable;
import io.quorate.cluster.ReplicatedSettings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.KeyValue;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.command.TermIndex;
import io.quorate.digest.DigestVerification;
import io.quorate.digest.RangeDigest;
import io.quorate.document.DocumentQuery;
import io.quorate.document.DocumentSearch;
import io.quorate.document.RecallScan;
import io.quorate.document.SearchIndex;
import io.quorate.kv.KeySource;
import io.quorate.kv.KvCache;
import io.quorate.kv.KvQuery;
import io.quorate.kv.PastKeys;
import io.quorate.kv.RangeQuery;
import io.quorate.kv.RangeScanPage;
import io.quorate.lease.LeaseInfo;
import io.quorate.lease.LeaseQuery;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ChangeList;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.History;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.session.SessionInfo;
import io.quorate.session.SessionQuery;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.Snapshot;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A read-only snapshot of the state at one log position, unaffected by later entries. Not
 * thread-safe, except that any thread may close it. After the view or the engine is closed, reads
 * throw {@link io.quorate.store.StateReplacedException}, but methods that do not access the store
 * keep working.
 */
public final class StateView implements AutoCloseable {
  /** The approximate maximum size, in bytes, of the change log records that one read returns. */
  private static final long MAX_CHANGE_BYTES = 4 << 20;

  private static final int HEADERS_PER_PAGE = 10_000;
  private static final long MAX_HEADER_BYTES = 1 << 20;

  /** The work that a query reports with each call of its {@code pause} callback. */
  private static final int UNITS_PER_PAUSE = 16;

  private final Snapshot state;
  private final ReadMeter meter;

  /** The reader for this view's snapshot, which may enforce a per-request memory limit. */
  private final StateReader reader;

  private final StateSummary head;
  private final KvCache cache;
  private final long generation;

  /** The cluster time from which the remaining times of keys and leases are measured. */
  private final long timeMs;

  StateView(Snapshot state, StateSummary head, KvCache cache, long generation) {
    this(state, _ -> {}, state, head, cache, generation, head.timeMs());
  }

  private StateView(
      Snapshot state,
      ReadMeter meter,
      StateReader reader,
      StateSummary head,
      KvCache cache,
      long generation,
      long timeMs) {
    this.timeMs = timeMs;
    this.meter = meter;
    this.state = state;
    this.reader = reader;
    this.head = head;
    this.cache = cache;
    this.generation = generation;
  }

  /**
   * Returns a view of the same snapshot whose scans and document reads report to a meter. The
   * returned view does not have to be closed.
   */
  public StateView metered(ReadMeter other) {
    return new StateView(
        state, other, new MeteredReader(state, other), head, cache, generation, timeMs);
  }

  /**
   * Returns a view of the same snapshot that measures remaining times from a later cluster time.
   * Keys and leases whose time has passed are still found. Closing either view closes both.
   */
  public StateView asOf(long nowMs) {
    return new StateView(state, meter, reader, head, cache, generation, Math.max(timeMs, nowMs));
  }

  /** Throws {@link io.quorate.store.StateReplacedException} if the engine is closing or closed. */
  public void checkOpen() {
    state.checkOpen();
  }

  /** Adds the work that reads no records, such as that of a graph search, to the meter. */
  private Runnable meteredPause(Runnable pause) {
    return () -> {
      pause.run();
      meter.work(UNITS_PER_PAUSE);
    };
  }

  /** Returns the position of the last log entry that this snapshot includes. */
  public TermIndex applied() {
    return head.applied();
  }

  /**
   * Returns the epoch, a number that increases whenever a replica is promoted to primary or the
   * cluster is restored from a backup.
   */
  public long epoch() {
    return head.history().epoch();
  }

  /**
   * Returns a number that identifies this node's current copy of the database. The number changes
   * whenever the node installs a snapshot.
   */
  public long generation() {
    return generation;
  }

  /**
   * Returns the total number of changes ever recorded in the change log, including trimmed ones.
   */
  public long operations() {
    return head.changes().next() - 1;
  }

  /**
   * Returns the revision of the last write, or the base of a later jump. Later writes have higher
   * revisions.
   */
  public long revision() {
    return head.revisions().last();
  }

  /** Returns whether an epoch has begun, but the revision has not jumped for it yet. */
  public boolean needsRevisionJump() {
    return head.revisions().epoch() != TermHistory.epochOf(head.applied().term());
  }

  /**
   * Returns the end of the jumps that directly follow a revision, or that revision if there are
   * none. No write lies between the two. Returns empty if the revision is within a jump, where only
   * a discarded history can have used it.
   */
  public OptionalLong skipJumps(long revision) {
    return RevisionCounter.skipJumps(state, revision);
  }

  /** Returns the revision after which all changes are retained with their previous values. */
  public long oldestRevision() {
    return settings().recordsPrevious()
        ? Math.max(HistoryBounds.load(state).recordedAfter(), lastTrimmedChange().revision())
        : revision();
  }

  public History history() {
    long oldest = oldestRevision();
    // No write has revision 1, so a watch from there needs no more history than one from 2.
    return History.newBuilder()
        .setOldestRevision(oldest == 1 ? 1 : oldest + 1)
        .setCompactRevision(HistoryBounds.load(state).compactRevision())
        .build();
  }

  public ReplicatedSettings settings() {
    return head.cluster().settings();
  }

  public DigestRoot digest() {
    return new DigestRoot(head.applied(), head.digestRoot().toString());
  }

  /**
   * Returns a view of the keys in [start, end) as they were at a revision, or this view for
   * revision 0. It supports only gets of single keys, scans and sizes within that range, and does
   * not have to be closed.
   *
   * @param needsValues if false, the view may return records with empty values
   * @throws RevisionUnavailableException if the revision is too old, discarded or not reached yet
   */
  public StateView at(long revision, Bytes start, Bytes end, boolean needsValues) {
    var read = new UndoLog.Read(revision, start, end, needsValues);
    return at(read, undoLog(List.of(read)));
  }

  private StateView at(UndoLog.Read read, UndoLog undo) {
    return read.revision() == 0
        ? this
        : new StateView(state, meter, undo.rewind(read), head, cache, generation, timeMs);
  }

  private UndoLog undoLog(List<UndoLog.Read> reads) {
    return new UndoLog(this, reader, meter, timeMs, reads);
  }

  public Optional<KeyValue> get(Bytes key) {
    return reader instanceof PastKeys
        ? KvQuery.get(reader, timeMs, key)
        : KvQuery.get(state, head.applied().index(), timeMs, cache, key);
  }

  /**
   * Reads several keys, more cheaply than separate calls to {@link #get}. All values are in memory
   * at the same time, so the caller must limit the number of keys.
   *
   * @return the records, in the order of the keys
   */
  public List<Optional<KeyValue>> getAll(List<Bytes> keys) {
    return KvQuery.getAll(state, head.applied().index(), timeMs, cache, keys);
  }

  /**
   * Returns the first records in the key range [start, end). An empty end means no upper bound.
   *
   * @param limit the maximum number of records; 0 means no limit
   * @param byteBudget the size limit for keys and values; the record that reaches it is included,
   *     so a scan always makes progress
   * @param keysOnly whether to return the records with empty values
   */
  public RangeScanPage scan(Bytes start, Bytes end, int limit, long byteBudget, boolean keysOnly) {
    return KvQuery.scan(reader, reader::scan, timeMs, start, end, limit, byteBudget, keysOnly);
  }

  /** Returns the last records in a key range, from last to first. Otherwise like {@link #scan}. */
  public RangeScanPage scanDescending(
      Bytes start, Bytes end, int limit, long byteBudget, boolean keysOnly) {
    return KvQuery.scan(
        reader, reader::scanDescending, timeMs, start, end, limit, byteBudget, keysOnly);
  }

  /**
   * Runs a validated get, range read or read-only transaction.
   *
   * @param maxBytes the limit on {@link Results#valueBytes}, above which the result is a rejection
   */
  public OperationResult evaluate(Operation operation, long maxBytes) {
    if (!operation.hasTransaction()) {
      return evaluateStep(operation, undoLog(List.of(UndoLog.Read.of(operation))), maxBytes, 0);
    }
    var plan = new TransactionPlan(operation.getTransaction(), keys(), reader);
    UndoLog undo = undoLog(plan.steps().stream().map(UndoLog.Read::of).toList());
    return plan.run(maxBytes, (step, usedBytes) -> evaluateStep(step, undo, maxBytes, usedBytes));
  }

  /** Runs a validated range read, with an overflow as described in {@link RangeQuery#run}. */
  public OperationResult evaluate(
      Operation range, long maxBytes, Consumer<io.quorate.proto.v1.KeyValue> overflow) {
    var read = UndoLog.Read.of(range);
    KeySource source = at(read, undoLog(List.of(read))).keys();
    return RangeQuery.run(source, range.getGetRange(), maxBytes, 0, overflow);
  }

  public ReadMeter meter() {
    return meter;
  }

  private OperationResult evaluateStep(
      Operation step, UndoLog undo, long maxBytes, long usedBytes) {
    var read = UndoLog.Read.of(step);
    KeySource source = at(read, undo).keys();
    if (step.hasGetRange()) {
      return RangeQuery.run(source, step.getGetRange(), maxBytes, usedBytes);
    }
    OperationResult result = Results.found(source.get(read.start()));
    reader.retain((long) RangeQuery.COPIES * result.getSerializedSize());
    return result;
  }

  private KeySource keys() {
    return new KeySource(reader, timeMs, key -> get(key).orElse(null));
  }

  public Optional<LeaseInfo> lease(long leaseId) {
    return lease(leaseId, Requester.NONE);
  }

  /** Returns a lease, or empty if it does not exist or the requester may not use it. */
  public Optional<LeaseInfo> lease(long leaseId, Requester requester) {
    return LeaseQuery.get(state, leaseId, requester, timeMs);
  }

  /** Returns a page of leases in unsigned ID order, starting at the given ID. */
  public List<LeaseInfo> leases(long from, int limit) {
    return leases(from, limit, Requester.NONE);
  }

  /** Returns a page of the leases that the requester may use, like {@link #leases(long, int)}. */
  public List<LeaseInfo> leases(long from, int limit, Requester requester) {
    return LeaseQuery.list(reader, from, limit, requester, timeMs);
  }

  /** Returns the first keys that are attached to a lease. */
  public List<Bytes> leaseKeys(long leaseId, int limit, long maxBytes) {
    return LeaseQuery.keys(reader, leaseId, limit, maxBytes);
  }

  /** Returns the names of locks, as described in {@link LeaseQuery#lockNames}. */
  public List<String> lockNames(String prefix, String from, int limit) {
    return LeaseQuery.lockNames(reader, prefix, from, limit);
  }

  /**
   * Visits the sizes of the keys in [start, end), without filling the block cache.
   *
   * @param collection if not empty, the collection whose documents are visited instead
   */
  public void sizes(String collection, Bytes start, Bytes end, StateReader.SizeVisitor visitor) {
    StateReader.SizeVisitor metered =
        (name, bytes) -> {
          meter.work(1 + bytes / MeteredReader.BYTES_PER_UNIT);
          return visitor.visit(name, bytes);
        };
    if (collection.isEmpty()) {
      KvQuery.sizes(
          reader instanceof PastKeys ? reader::scan : state::scanOnce, start, end, metered);
    } else {
      DocumentQuery.sizes(reader, state::scanOnce, collection, start, end, metered);
    }
  }

  /** Returns the access control policy, including token hashes. */
  public AuthPolicy authPolicy() {
    return head.cluster().authPolicy();
  }

  public CollectionList collections(ListCollections request, SearchIndex indexes) {
    return DocumentQuery.collections(reader, request, indexes);
  }

  public DocumentList documents(GetDocuments request) {
    return DocumentQuery.get(reader, request);
  }

  /** Returns a reply with one page of documents and, if requested, the explanation. */
  public ReadReply query(QueryDocuments request, Runnable pause) {
    return DocumentQuery.query(reader, request, pause);
  }

  /** Returns a reply with the count and, if requested, the explanation. */
  public ReadReply count(CountDocuments request, Runnable pause) {
    return DocumentQuery.count(reader, request, pause);
  }

  public SearchResult search(SearchDocuments request, SearchIndex index, Runnable pause) {
    Runnable whileOpening =
        () -> {
          pause.run();
          meter.idle();
        };
    return DocumentSearch.search(
        reader, request, new SearchIndexCatchUp(this, index, whileOpening), meteredPause(pause));
  }

  /**
   * Continues a recall measurement on this snapshot, as described in {@link RecallScan#advance}.
   */
  public boolean advance(RecallScan scan, BooleanSupplier shouldPause) {
    return scan.advance(state, shouldPause);
  }

  /** Runs a function with direct read access to the snapshot. Used for building search indexes. */
  public <T> T read(Function<StateReader, T> function) {
    return function.apply(state);
  }

  /** Returns a session, or empty if it is unknown, closed or expired. */
  public Optional<SessionInfo> session(long sessionId) {
    return SessionQuery.get(state, sessionId, head.timeMs());
  }

  /**
   * Returns the result that a retry of the operation would receive, or empty if no result is
   * recorded.
   */
  public Optional<AppliedCommand> recordedResult(long sessionId, long sequence) {
    return SessionQuery.recorded(state, sessionId, sequence);
  }

  /**
   * Returns false if the log entry with the given epoch, term and index is known to have been lost
   * in a leader change. Call this method after {@link #applied} has reached the index. If the index
   * has not been applied yet, or predates the recorded term history, the result is true unless the
   * term is known to have ended.
   */
  public boolean onHistory(long epoch, long term, long index) {
    return head.history().mayContain(epoch, term, index, head.applied().index());
  }

  /** Returns the value passed to {@link ClusterStateReset#begin}, or empty if there was none. */
  public Bytes origin() {
    return Objects.requireNonNullElse(
        state.get(ColumnFamily.META, Keyspace.ORIGIN_KEY), Bytes.EMPTY);
  }

  /** Returns the term of an applied entry, or 0 if it is older than the recorded term history. */
  public long termAt(long index) {
    return head.history().termAt(index);
  }

  /** Returns an upper bound on the last index that this history shares with another position's. */
  public long lastIndexUpTo(TermIndex position) {
    return head.history().lastIndexUpTo(position.term(), position.index());
  }

  /**
   * Returns consecutive changes starting at the given counter, up to the limit and about 4 MiB. If
   * the first change has a higher counter than requested, the earlier ones have been trimmed,
   * possibly after this view was opened.
   */
  public List<ChangeRecord> changes(long from, int limit) {
    return ChangeLogReader.from(reader, from, limit, MAX_CHANGE_BYTES);
  }

  /**
   * Reads the change log like {@link #changes}, but decodes only what search indexes need: the
   * collection, ID and vector hashes of changed documents, and changes of collections. All other
   * changes are returned as empty records.
   */
  public List<ChangeRecord> changeSummaries(long from, int limit) {
    return ChangeLogReader.summaries(reader, from, limit);
  }

  /** Returns the counter of the first retained change after the given Raft log position. */
  public long firstChangeAfter(TermIndex position) {
    return searchChanges(
        change -> new TermIndex(change.getTerm(), change.getIndex()).compareTo(position) > 0);
  }

  /**
   * Returns the counter of the first retained change that matches, or the next counter if none
   * does. Uses exponential search from the end, because the result is usually recent.
   *
   * @param isLater a condition that holds for all changes after one for which it holds
   */
  public long searchChanges(Predicate<Change> isLater) {
    long low = firstChange();
    long high = operations() + 1;
    for (long step = 1; low < high; step = Math.min(2 * step, high)) {
      long probe = Math.max(high - step, (low + high) / 2);
      List<ChangeRecord> found = changes(probe, 1);
      // A change may be trimmed after this view was opened, which the caller's next read detects.
      if (found.isEmpty() || isLater.test(found.getFirst().change())) {
        high = probe;
      } else {
        low = probe + 1;
      }
    }
    return low;
  }

  /** Returns the position of the last change, even if it has been trimmed. */
  public ChangePosition lastChange() {
    return ChangeLog.load(state).lastAppended();
  }

  /** Returns the position of the change before {@link #firstChange}. */
  public ChangePosition lastTrimmedChange() {
    return ChangeLog.load(state).lastTrimmed();
  }

  /** Returns whether the disks are full, or were when the change log was last trimmed. */
  public boolean isTrimmedForSpace() {
    return settings().disksFull() || ChangeLog.load(state).trimmedOnFullDisks();
  }

  /**
   * Returns one page of change log headers (log position, operation ID and affected keys). The
   * response also indicates whether any requested changes may have passed the retention limit.
   */
  public ChangeList changes(ListChanges request) {
    var after = new TermIndex(request.getAfterTerm(), request.getAfterIndex());
    long from = request.getFrom() == 0 ? firstChangeAfter(after) : request.getFrom();
    List<ChangeRecord> page = changes(from, HEADERS_PER_PAGE);
    long next = page.isEmpty() ? operations() + 1 : page.getLast().counter() + 1;
    boolean isComplete =
        request.getFrom() != 0
            || from == 1
            || from > firstChange()
            || (from == request.getFirstChange()
                && onHistory(TermHistory.epochOf(after.term()), after.term(), after.index()));
    var list = ChangeList.newBuilder().setTruncated(!isComplete || next - page.size() != from);
    long bytes = 0;
    for (ChangeRecord record : page) {
      if (bytes >= MAX_HEADER_BYTES) {
        next = record.counter();
        break;
      }
      ChangeHeader header = ChangeHeaders.of(record.change());
      bytes += header.getSerializedSize();
      list.addChanges(header);
    }
    return list.setNext(next).setMore(next <= operations()).build();
  }

  /**
   * Returns the sequence number of the oldest record in the change log. If the change log is empty,
   * returns the number that the next record will get.
   */
  public long firstChange() {
    return head.changes().first();
  }

  /**
   * Returns an upper bound on the log index of the last change to the set of registered nodes, as
   * of this view.
   */
  public long nodesIndex() {
    return head.cluster().nodesIndex();
  }

  /** Returns all registered nodes, ordered by ID. */
  public List<Command.RegisterNode> nodes() {
    return ClusterTable.nodes(state);
  }

  /** Returns whether the node with the given ID is a former member that was removed or replaced. */
  public boolean isRemoved(String nodeId) {
    return ClusterTable.isRemoved(nodeId, state);
  }

  /** Returns the most recent elections, newest first. The last 1,000 are retained. */
  public List<Command.RecordElection> elections(int limit) {
    return ClusterTable.elections(state, limit);
  }

  /** Computes the digest of a key range, as described in {@link RangeDigest#of}. */
  public RangeDigest digest(
      ColumnFamily columnFamily, Bytes start, Bytes end, long maxBytes, boolean list) {
    return RangeDigest.of(state, columnFamily, start, end, maxBytes, list);
  }

  /**
   * Translates an internal storage key into the user's key, document, lease or session that it
   * belongs to.
   */
  public StoredRecordIdentity name(ColumnFamily columnFamily, Bytes key) {
    return StoredRecordIdentity.of(state, columnFamily, key);
  }

  /**
   * Recomputes the digest from all records and compares it with the stored digest. This is slow,
   * because it reads the entire state.
   */
  public DigestVerification scrub() {
    return DigestVerification.of(state);
  }

  @Override
  public void close() {
    state.close();
  }
}
