package io.quorate.engine;

import io.quorate.change.ChangeHeaders;
import io.quorate.change.ChangeQuery;
import io.quorate.change.ChangeRecord;
import io.quorate.cluster.ClusterTable;
import io.quorate.cluster.Settings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.KeyValue;
import io.quorate.command.TermIndex;
import io.quorate.digest.DigestVerification;
import io.quorate.digest.RangeDigest;
import io.quorate.document.DocumentQuery;
import io.quorate.document.DocumentSearch;
import io.quorate.document.SearchIndex;
import io.quorate.kv.KvCache;
import io.quorate.kv.KvQuery;
import io.quorate.kv.ScanSlice;
import io.quorate.lease.LeaseInfo;
import io.quorate.lease.LeaseQuery;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ChangeList;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.session.SessionInfo;
import io.quorate.session.SessionQuery;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Snapshot;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * The state at one position, whatever is applied later. For one thread at a time, but any thread
 * may close it. After that, or when the engine has been closed, reads throw {@link
 * io.quorate.store.StateReplacedException}; what is known without reading stays.
 */
public final class View implements AutoCloseable {
  /** Most bytes of changes that one call returns. */
  private static final long CHANGE_BYTES = 4 << 20;

  private static final int HEADERS_PER_PAGE = 10_000;
  private static final long HEADER_BYTES = 1 << 20;

  private final Snapshot state;

  /** The snapshot, possibly with a memory limit. */
  private final StateReader reader;

  private final StateSummary head;
  private final KvCache cache;
  private final long generation;

  View(Snapshot state, StateSummary head, KvCache cache, long generation) {
    this(state, state, head, cache, generation);
  }

  private View(
      Snapshot state, StateReader reader, StateSummary head, KvCache cache, long generation) {
    this.state = state;
    this.reader = reader;
    this.head = head;
    this.cache = cache;
    this.generation = generation;
  }

  /**
   * Returns the same view for one request. Its scans and document reads report the heap that they
   * are about to use. It shares this view's snapshot, so it need not be closed.
   *
   * @param reserve accepts a number of bytes, or throws to abort the read
   */
  public View metered(LongConsumer reserve) {
    return new View(state, new MeteredReader(state, reserve), head, cache, generation);
  }

  /** The position that it is of. */
  public TermIndex applied() {
    return head.applied();
  }

  /** Cluster time of the position; leases are judged by it. */
  public long timeMs() {
    return head.timeMs();
  }

  /** Raised by every promotion and restore. */
  public long epoch() {
    return head.history().epoch();
  }

  /**
   * Which of the databases that this node has had; another one after every installed checkpoint.
   */
  public long generation() {
    return generation;
  }

  /** How many changes there have ever been. */
  public long operations() {
    return head.nextChange() - 1;
  }

  public Settings settings() {
    return head.settings();
  }

  public DigestRoot digest() {
    return new DigestRoot(head.applied(), head.digestRoot().toString());
  }

  public Optional<KeyValue> get(Bytes key) {
    return KvQuery.get(state, head.applied().index(), cache, key);
  }

  /**
   * Costs less than as many {@link #get}s. All values are in memory at once, so the caller bounds
   * their number.
   *
   * @return in the order of the keys
   */
  public List<Optional<KeyValue>> getAll(List<Bytes> keys) {
    return KvQuery.getAll(state, head.applied().index(), cache, keys);
  }

  /**
   * The first keys of [start, end); an empty end means to the last key.
   *
   * @param limit most records; 0 = no limit
   * @param byteBudget of keys and values; stops after the record that reaches it, so that there is
   *     always progress
   * @param keysOnly records come with an empty value
   */
  public ScanSlice scan(Bytes start, Bytes end, int limit, long byteBudget, boolean keysOnly) {
    return KvQuery.scan(reader, start, end, limit, byteBudget, keysOnly);
  }

  /** Roughly. */
  public long keys() {
    return state.estimateRecords();
  }

  public Optional<LeaseInfo> lease(long leaseId) {
    return LeaseQuery.get(state, leaseId, head.timeMs());
  }

  /** The first leases from that id on, in the order of their ids, unsigned. */
  public List<LeaseInfo> leases(long from, int limit) {
    return LeaseQuery.list(state, from, limit, head.timeMs());
  }

  /** See {@link DocumentQuery#collections}. */
  public CollectionList collections(ListCollections request, SearchIndex indexes) {
    return DocumentQuery.collections(reader, request, indexes);
  }

  /** See {@link DocumentQuery#get}. */
  public DocumentList documents(GetDocuments request) {
    return DocumentQuery.get(reader, request);
  }

  /** See {@link DocumentQuery#query}. */
  public DocumentList documents(QueryDocuments request, Runnable pause) {
    return DocumentQuery.query(reader, request, pause);
  }

  /** See {@link DocumentSearch#search}. */
  public SearchResult search(SearchDocuments request, SearchIndex index, Runnable pause) {
    return DocumentSearch.search(reader, request, new UsableIndexes(this, index), pause);
  }

  /** For indexes, which know best what they need. */
  public <T> T read(Function<StateReader, T> reading) {
    return reading.apply(state);
  }

  /** Empty when it is unknown, closed or expired. */
  public Optional<SessionInfo> session(long sessionId) {
    return SessionQuery.get(state, sessionId, head.timeMs());
  }

  /** What the operation would be answered if it came again; empty when nothing is known of it. */
  public Optional<AppliedCommand> recordedResult(long sessionId, long sequence) {
    return SessionQuery.recorded(state, sessionId, sequence);
  }

  /**
   * False when what (epoch, term) wrote at the index is known not to be on this log: it was lost.
   * Ask when {@link #applied} has reached the index; beyond it, and before the oldest term that is
   * remembered, the answer is true unless the term is known to be over.
   */
  public boolean onHistory(long epoch, long term, long index) {
    return head.history().has(epoch, term, index, head.applied().index());
  }

  /**
   * Changes from a counter on, in order and without a gap: at most the limit, and about 4 MiB. When
   * the first is later than asked for, those between have been trimmed, maybe since this view was
   * taken.
   */
  public List<ChangeRecord> changes(long from, int limit) {
    return ChangeQuery.from(reader, from, limit, CHANGE_BYTES);
  }

  /**
   * Like {@link #changes}, but returns only what search indexes need: the collection, ID and vector
   * hashes of changed documents. Other changes are empty.
   */
  public List<ChangeRecord> changeSummaries(long from, int limit) {
    return ChangeQuery.summaries(reader, from, limit);
  }

  /** Returns the counter of the first retained change after a position, by binary search. */
  public long firstChangeAfter(TermIndex position) {
    long low = firstChange();
    long high = operations() + 1;
    while (low < high) {
      long middle = (low + high) / 2;
      Change change = changes(middle, 1).getFirst().change();
      if (new TermIndex(change.getTerm(), change.getIndex()).compareTo(position) > 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Returns one page of change headers, and reports whether any may have been trimmed. */
  public ChangeList changes(ListChanges request) {
    var after = new TermIndex(request.getAfterTerm(), request.getAfterIndex());
    long from = request.getFrom() == 0 ? firstChangeAfter(after) : request.getFrom();
    List<ChangeRecord> page = changes(from, HEADERS_PER_PAGE);
    long next = page.isEmpty() ? operations() + 1 : page.getLast().counter() + 1;
    boolean reachesBack =
        request.getFrom() != 0
            || from == 1
            || from > firstChange()
            || (from == request.getFirstChange()
                && onHistory(TermHistory.epochOf(after.term()), after.term(), after.index()));
    var list =
        ChangeList.newBuilder()
            .setTruncated(!reachesBack || next - page.size() != from)
            .setCommonIndex(head.history().lastIndexUpTo(after.term(), after.index()));
    long bytes = 0;
    for (ChangeRecord record : page) {
      if (bytes >= HEADER_BYTES) {
        next = record.counter();
        break;
      }
      ChangeHeader header = ChangeHeaders.of(record.change());
      bytes += header.getSerializedSize();
      list.addChanges(header);
    }
    return list.setNext(next).setMore(next <= operations()).build();
  }

  /** Counter of the oldest change kept; one more than {@link #operations} when there is none. */
  public long firstChange() {
    return head.firstChange();
  }

  /** {@link Engine#nodesIndex} at this position. */
  public long nodesIndex() {
    return head.nodesIndex();
  }

  /** Every node that has registered, by id. */
  public List<Command.RegisterNode> nodes() {
    return ClusterTable.nodes(state);
  }

  /** Whether a node with this id was a member and was removed or replaced. */
  public boolean isRemoved(String nodeId) {
    return ClusterTable.isRemoved(nodeId, state);
  }

  /** The last elections, newest first; 1000 are kept. */
  public List<Command.RecordElection> elections(int limit) {
    return ClusterTable.elections(state, limit);
  }

  /** See {@link RangeDigest#of}. */
  public RangeDigest digest(
      ColumnFamily space, Bytes start, Bytes end, long mostBytes, boolean list) {
    return RangeDigest.of(state, space, start, end, mostBytes, list);
  }

  /** What users know the record by. */
  public RecordName name(ColumnFamily space, Bytes key) {
    return RecordName.of(state, space, key);
  }

  /** Recomputes the digest from all records and compares. Long: it reads the whole state. */
  public DigestVerification scrub() {
    return DigestVerification.of(state);
  }

  @Override
  public void close() {
    state.close();
  }
}
