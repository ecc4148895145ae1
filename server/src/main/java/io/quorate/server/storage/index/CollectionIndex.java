package io.quorate.server.storage.index;

import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.engine.DocumentUpdateExtractor;
import io.quorate.engine.StateView;
import io.quorate.server.config.HeapShare;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.lucene.document.BinaryDocValuesField;
import org.apache.lucene.document.Document;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.StringField;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Lucene index over one kind of content (vectors or text) of a collection, addressed by key. Only
 * one thread at a time writes to it.
 *
 * <p>Indexed content is always read from a view of the state, never from a change record, so
 * reindexing a key is idempotent. The change log only determines which keys to reindex. If the
 * changes are unknown, an incremental sweep reindexes all keys.
 *
 * <p>The snapshot before the latest refresh stays open for searches whose view of the state
 * predates that refresh.
 *
 * @param <C> the auxiliary data that searches need in addition to the Lucene index
 */
abstract class CollectionIndex<C> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CollectionIndex.class);

  /** The name of the Lucene field that stores each key, both as a term and as a doc value. */
  static final String KEY = "key";

  /**
   * The maximum number of changed documents that may wait to be indexed. At this limit, the index
   * stops reading further changes.
   */
  private static final int MAX_PENDING = 20_000;

  /**
   * The backlog of documents from which indexing counts as a bulk load. Searches cannot use an
   * index that is this far behind.
   */
  private static final int BULK_LOAD_SIZE = 10_000;

  /** The number of change log records that take as long to read as one document takes to sweep. */
  private static final int CHANGES_PER_DOCUMENT = 10;

  private static final int BATCH_SIZE = 500;
  private static final long MAX_BATCH_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long QUIET_PERIOD_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long COMMIT_INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private static final long MIN_POSITION_AGE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_POSITION_AGE_NANOS = Duration.ofMinutes(5).toNanos();

  private final Path directory;

  final DiskLimitedMergePolicy mergeLimit;
  final IndexWriter writer;
  private DirectoryReader reader;

  /**
   * The version of the node's data that the index reflects. The keys in {@link #unrefreshedKeys}
   * have been reindexed since that version.
   */
  IndexPosition position;

  /**
   * The value of {@code StateAccess.generation()} for the indexed data, or -1 before the first call
   * to {@link #attach}. That counter increases whenever a snapshot from another node replaces this
   * node's data.
   */
  private long generation = -1;

  /**
   * The sequence number of the last record read from the change log. The affected document may not
   * be indexed yet.
   */
  private long lastReadChange;

  /**
   * Whether some document changes were trimmed from the change log before this index could read
   * them.
   */
  private boolean hasGap;

  /** Whether a full queue kept the index from reading all changes before its last step. */
  private boolean isLagging;

  private final ArrayDeque<DocumentUpdate> pending = new ArrayDeque<>();

  /**
   * The segments found on disk whose checksums have not been verified yet. Lucene itself would
   * detect a corrupt segment only when merging it. Indexing starts once this queue is empty.
   */
  private final ArrayDeque<LeafReaderContext> unverifiedSegments = new ArrayDeque<>();

  /**
   * The position after the last step, if no document was waiting to be indexed then. It is ahead of
   * {@link #position} if only unrelated data has changed, and is committed on close so that the
   * next start need not read those changes again.
   */
  private @Nullable IndexPosition caughtUpPosition;

  /**
   * The keys that were added (true) or removed (false) since the Lucene reader was last refreshed.
   */
  final Map<Bytes, Boolean> unrefreshedKeys = new HashMap<>();

  /**
   * Whether a full reindexing pass over all keys is in progress. The pass has reached {@link
   * #lastSweptKey}, which is null at the start.
   */
  private boolean isSweeping;

  private @Nullable Bytes lastSweptKey;
  private long sweptKeyCount;
  private long sweepStartNanos;

  private volatile long documents;
  private volatile Progress progress = new Progress(0, Duration.ZERO);

  private long refreshedNanos = System.nanoTime();
  private long lastBurstNanos = System.nanoTime() - QUIET_PERIOD_NANOS;
  private long committedNanos = System.nanoTime();
  private long committedChanges;

  /** The size of the index when it was last logged as complete. */
  private int loggedEntries;

  private boolean isComplete;
  private boolean hasRoom = true;
  private int loadingIndexes = 1;

  private volatile @Nullable IndexSnapshot<C> currentSnapshot;
  private volatile @Nullable IndexSnapshot<C> previousSnapshot;
  private volatile boolean isDamaged;
  private volatile Runnable damageListener = () -> {};

  CollectionIndex(Path directory, IndexWriterConfig config) throws IOException {
    this.directory = directory;
    this.mergeLimit = new DiskLimitedMergePolicy(config.getMergePolicy());
    config
        .setMergePolicy(mergeLimit)
        .setCommitOnClose(false)
        .setRAMBufferSizeMB((double) HeapShare.INDEX_BUFFER.bytes() / (1 << 20))
        .setMaxFullFlushMergeWaitMillis(0)
        .setMergeScheduler(new SharedMergeScheduler());
    this.writer = new IndexWriter(FSDirectory.open(directory), config);
    DirectoryReader opened = null;
    try {
      this.position = IndexPosition.of(writer);
      this.committedChanges = position.changes();
      opened = DirectoryReader.open(writer);
      this.reader = opened;
      unverifiedSegments.addAll(reader.leaves());
    } catch (IOException | RuntimeException e) {
      // Close the reader and the writer, so that the index files are unmapped and Lucene's write
      // lock is released.
      IOUtils.closeWhileHandlingException(opened);
      writer.rollback(); // releases the write lock
      throw e;
    }
  }

  abstract IndexedContent content();

  /** Returns the index keys that a document change may have added or removed. */
  abstract List<Bytes> keys(DocumentUpdate document);

  /**
   * Returns up to {@code limit} of the keys to index, starting after {@code after}. If {@code
   * after} is null, starts with the first key.
   */
  abstract List<Bytes> keys(StateView view, @Nullable Bytes after, int limit);

  /**
   * Updates the index entry of a key to match the data in the given view, and records any change in
   * {@link #unrefreshedKeys}.
   */
  abstract void reindex(StateView view, Bytes key) throws IOException;

  abstract C auxiliaryData(DirectoryReader of) throws IOException;

  /** Returns whether searches may use the index before its checksums have been verified. */
  boolean canServeUnverified() {
    return false;
  }

  /**
   * Starts the merges that are due, such as those that did not fit earlier. Returns true if
   * indexing should pause until the merges have caught up.
   */
  boolean scheduleMerges(boolean isBulkLoading) throws IOException {
    writer.maybeMerge();
    return false;
  }

  /** Returns the number of entries that are slow to search until they have been merged. */
  int unfinishedEntries(DirectoryReader reader) {
    return 0;
  }

  /** Optionally starts segment merges that were deferred during heavy indexing. */
  void compact(DirectoryReader reader) throws IOException {}

  /**
   * Performs optional background work that improves search quality, for up to the given time.
   * Returns true if no such work remains.
   */
  boolean improve(DirectoryReader reader, long nanos) throws IOException {
    return true;
  }

  /** Encodes the results of {@link #improve} for a commit, so that a restart keeps them. */
  String improvementProgress() {
    return "";
  }

  private boolean hasUnsavedProgress() {
    return hasRoom && !improvementProgress().equals(IndexPosition.progress(writer));
  }

  /**
   * Returns an index snapshot that can serve searches on the caller's view of the data, or null if
   * there is none. The caller must release the snapshot's reader. Thread-safe.
   *
   * @param stateGeneration a counter that increases whenever a full sync replaces the node's data
   * @param changes the number of changes applied in the caller's view
   */
  final @Nullable IndexSnapshot<C> acquireSnapshot(long stateGeneration, long changes) {
    for (IndexSnapshot<C> each : Arrays.asList(currentSnapshot, previousSnapshot)) {
      if (each != null
          && each.generation() == stateGeneration
          && each.position().asOf() <= changes
          && each.reader().tryIncRef()) {
        return each;
      }
    }
    return null;
  }

  /** The number of indexed documents and the estimated time to index the rest. */
  record Progress(long documents, Duration remaining) {}

  final Progress progress() {
    return progress;
  }

  /** Adopts the collection's current settings and its approximate number of documents. */
  void update(IndexedContent current) {
    documents = current.documents();
  }

  /**
   * Sets whether the disk has enough free space for optional index writes, such as Lucene segment
   * merges.
   */
  final void setHasRoom(boolean hasRoom) {
    this.hasRoom = hasRoom;
  }

  /** Sets how many indexes {@linkplain #isLoading share} the memory and the time for indexing. */
  final void setLoadingIndexes(int count) {
    loadingIndexes = Math.max(1, count);
  }

  final boolean isLoading() {
    return isSweeping || pending.size() >= BATCH_SIZE;
  }

  private boolean isQueueFull() {
    return pending.size() >= Math.clamp(2L * MAX_PENDING / loadingIndexes, BATCH_SIZE, MAX_PENDING);
  }

  private boolean isBatchOver(long startNanos) {
    return System.nanoTime() - startNanos > MAX_BATCH_NANOS / loadingIndexes;
  }

  private Progress estimateProgress() {
    if (!isSweeping) {
      long indexed = documents - pending.size();
      if (pending.size() > BULK_LOAD_SIZE || isLagging) {
        // The queue is limited, so more documents may be waiting in the change log.
        indexed = Math.min(indexed, reader.numDocs());
      }
      return new Progress(Math.max(0, indexed - unfinishedEntries(reader)), Duration.ZERO);
    }
    long left = Math.max(0, documents - sweptKeyCount);
    Duration elapsed = Duration.ofNanos(System.nanoTime() - sweepStartNanos);
    return new Progress(
        Math.min(sweptKeyCount, documents),
        sweptKeyCount == 0 ? Duration.ZERO : elapsed.multipliedBy(left).dividedBy(sweptKeyCount));
  }

  /** Marks the index as corrupt after a search failed to read it. */
  final void markDamaged() {
    isDamaged = true;
    damageListener.run();
  }

  /** Sets the listener that runs after {@link #markDamaged}. It must not block. */
  final void onDamaged(Runnable listener) {
    damageListener = listener;
  }

  /** Returns whether a search has failed to read the index. */
  boolean isDamaged() {
    return isDamaged;
  }

  /**
   * Connects a newly opened index to the node's data. Returns false if the data is still older than
   * the index, in which case the caller must retry later.
   */
  boolean attach(StateView view, long stateGeneration) throws IOException {
    if (stateGeneration == generation) {
      return true;
    }
    boolean isKnown = position.isUnknown() || position.isInHistoryOf(view);
    if (isKnown && !position.isReachedBy(view)) {
      return false;
    }
    pending.clear();
    lastReadChange = position.changes();
    generation = stateGeneration;
    if (!isKnown || position.isUnknown()) {
      startSweep(view);
    }
    return true;
  }

  /**
   * Makes a newly attached index available to searches if possible, without indexing anything.
   *
   * @param indexedUpTo the change up to which the index is known to be current and intact, or 0
   */
  final void resume(StateView view, long indexedUpTo) throws IOException {
    if (indexedUpTo > 0) {
      lastReadChange = Math.max(lastReadChange, indexedUpTo);
      unverifiedSegments.clear();
    }
    long unread = view.operations() - lastReadChange;
    if (hasRoom && unread > BATCH_SIZE + CHANGES_PER_DOCUMENT * documents) {
      startSweep(view);
    }
    progress = estimateProgress();
    if (!isSweeping && (unverifiedSegments.isEmpty() || canServeUnverified())) {
      publish();
    }
  }

  /** Returns the change up to which the index is current, or 0 until it is built and verified. */
  final long indexedUpTo() {
    if (isSweeping || !unverifiedSegments.isEmpty()) {
      return 0;
    }
    return pending.isEmpty() ? lastReadChange : pending.getFirst().change() - 1;
  }

  /**
   * Returns the sequence number of the next change log record that this index needs, or 0 if the
   * index has paused reading the change log.
   */
  long nextChangeToRead() {
    return !isQueueFull() && !hasGap ? lastReadChange + 1 : 0;
  }

  /**
   * Queues documents for reindexing, given consecutive records from the log of recent data changes.
   */
  void onChanges(List<ChangeRecord> changes) {
    if (nextChangeToRead() == 0 || changes.getLast().counter() <= lastReadChange) {
      return;
    }
    if (changes.getFirst().counter() > lastReadChange + 1) {
      hasGap = true;
      return;
    }
    for (DocumentUpdate each : DocumentUpdateExtractor.of(content().name(), changes)) {
      if (each.change() > lastReadChange) {
        pending.add(each);
        if (isQueueFull()) {
          lastReadChange = each.change();
          return;
        }
      }
    }
    lastReadChange = changes.getLast().counter();
  }

  /**
   * Starts reindexing all keys. This is needed when the change log cannot tell which keys have
   * changed.
   */
  private void startSweep(StateView view) throws IOException {
    LOG.info("scanning all documents for the index in {}", directory);
    unpublish();
    hasGap = false;
    pending.clear();
    lastReadChange = view.operations();
    isSweeping = true;
    lastSweptKey = null;
    sweptKeyCount = 0;
    sweepStartNanos = System.nanoTime();
    position = IndexPosition.NONE;
  }

  boolean isSweeping() {
    return isSweeping;
  }

  /**
   * Performs one bounded step of indexing work, if any is due.
   *
   * @return whether more work should follow immediately
   */
  boolean step(StateView view) throws IOException {
    caughtUpPosition = null;
    isLagging = lastReadChange < view.operations();
    if (hasGap || (!isQueueFull() && lastReadChange + 1 < view.firstChange())) {
      startSweep(view);
    }
    if (!unverifiedSegments.isEmpty()) {
      continueVerification();
      return true;
    }
    long backlog =
        isSweeping
            ? documents - sweptKeyCount
            : pending.size() + view.operations() - lastReadChange;
    // On a full disk, the merges may never fit.
    if (scheduleMerges(backlog > BULK_LOAD_SIZE) && hasRoom) {
      isComplete = false;
      commitIfDue();
      return false;
    }
    if (isSweeping) {
      continueSweep(view);
      progress = estimateProgress();
      commitIfDue();
      return true;
    }
    boolean isRefreshDue = System.nanoTime() - refreshedNanos > QUIET_PERIOD_NANOS;
    IndexSnapshot<C> older = previousSnapshot;
    if (isRefreshDue && older != null && isCostly(older)) {
      previousSnapshot = null;
      older.reader().decRef();
    }
    if (pending.size() >= BATCH_SIZE) {
      indexPending(view);
      lastBurstNanos = System.nanoTime();
    } else if (!pending.isEmpty() && isRefreshDue) {
      indexPending(view);
    } else if (isRefreshDue && !reader.isCurrent()) {
      // No documents are waiting, but refresh the reader so that searches use the segments that
      // Lucene has merged.
      refresh(position.at(view, lastReadChange));
    }
    progress = estimateProgress();
    // Spend very little time on optional work, such as the search for unreachable vectors, until
    // the index is quiet and Lucene has finished merging. A merge discards the work done on its
    // segments.
    boolean isQuiet = System.nanoTime() - lastBurstNanos > QUIET_PERIOD_NANOS && isMerged();
    isComplete = improve(reader, QUIET_PERIOD_NANOS / (isQuiet ? 10 : 1_000)) && isQuiet;
    publish();
    if (isComplete && Math.abs(reader.numDocs() - loggedEntries) >= BULK_LOAD_SIZE) {
      if (hasUnsavedProgress()) {
        commit();
      }
      loggedEntries = reader.numDocs();
      LOG.info("the index in {} is complete, with {} entries", directory, loggedEntries);
    }
    if (hasRoom && pending.isEmpty() && isPositionDue(view, committedChanges, committedNanos)) {
      position = position.at(view, lastReadChange);
      commit();
    }
    commitIfDue();
    caughtUpPosition = pending.isEmpty() ? position.at(view, lastReadChange) : null;
    return isQuiet ? !isComplete : pending.size() >= BATCH_SIZE;
  }

  /**
   * Returns whether an old snapshot should not be kept until the next write, because it holds the
   * queue of a bulk load, or merged segments whose disk space is wanted.
   */
  private boolean isCostly(IndexSnapshot<C> older) {
    return older.touched().size() > BATCH_SIZE
        || older.reader().maxDoc() > reader.maxDoc()
        || !hasRoom;
  }

  /**
   * Returns whether a newer position should be committed, even if the content has not changed. A
   * restart or a full sync sweeps an index whose position has been trimmed from the change log, so
   * the position must stay in the newer half of that log.
   *
   * @param changes the change counter in the last commit
   * @param nanos the {@link System#nanoTime} of that commit
   */
  static boolean isPositionDue(StateView view, long changes, long nanos) {
    long age = System.nanoTime() - nanos;
    return changes < view.operations()
        && age > MIN_POSITION_AGE_NANOS
        && (age > MAX_POSITION_AGE_NANOS || 2 * changes < view.firstChange() + view.operations());
  }

  /** Verifies one segment, unless the index can be made available to searches first. */
  private void continueVerification() throws IOException {
    boolean canServe = canServeUnverified() && !isSweeping;
    if (!canServe || currentSnapshot != null) {
      unverifiedSegments.remove().reader().checkIntegrity();
    }
    if (canServe) {
      progress = estimateProgress();
      publish();
    }
  }

  /** Makes the current reader and the pending documents available to searches. */
  private void publish() throws IOException {
    IndexSnapshot<C> last = currentSnapshot;
    C auxiliary = auxiliaryData(reader);
    if (last == null
        || last.changes() != lastReadChange
        || !last.position().equals(position)
        || !last.auxiliaryData().equals(auxiliary)) {
      currentSnapshot =
          new IndexSnapshot<>(
              reader, generation, position, lastReadChange, List.copyOf(pending), auxiliary);
    }
  }

  private boolean isMerged() throws IOException {
    if (hasRoom && writer.getMergingSegments().isEmpty() && reader.isCurrent()) {
      compact(reader);
    }
    return writer.getMergingSegments().isEmpty() && reader.isCurrent();
  }

  /**
   * Returns whether the index is nearly up to date and has no segment merges or search quality
   * improvements left to run.
   */
  final boolean isComplete() {
    return isComplete;
  }

  /** Returns whether the index has no work to do until the next write is applied. */
  boolean isIdle() throws IOException {
    return !isSweeping
        && isComplete
        && pending.isEmpty()
        && !writer.hasUncommittedChanges()
        && (hasRoom || previousSnapshot == null);
  }

  /**
   * Runs one batch of a full reindexing pass. Reindexes the next keys in the database, and also the
   * indexed keys in the same range, which may have been deleted.
   */
  private void continueSweep(StateView view) throws IOException {
    List<Bytes> next = keys(view, lastSweptKey, BATCH_SIZE);
    long startNanos = System.nanoTime();
    int done = 0;
    while (done < next.size() && (done == 0 || !isBatchOver(startNanos))) {
      reindex(view, next.get(done++));
    }
    next = next.subList(0, done);
    var known = new HashSet<>(next);
    Terms terms = MultiTerms.getTerms(reader, KEY);
    if (terms != null) {
      TermsEnum in = terms.iterator();
      BytesRef from = lastSweptKey == null ? new BytesRef() : new BytesRef(lastSweptKey.array());
      BytesRef end = next.isEmpty() ? null : new BytesRef(next.getLast().array());
      if (in.seekCeil(from) != TermsEnum.SeekStatus.END) {
        for (BytesRef term = in.term();
            term != null && (end == null || term.compareTo(end) <= 0);
            term = in.next()) {
          Bytes key = SegmentKeyReader.bytes(term);
          if (!known.contains(key)) {
            reindex(view, key);
          }
        }
      }
    }
    if (next.isEmpty()) {
      isSweeping = false;
      refresh(
          position.at(view, pending.isEmpty() ? lastReadChange : pending.getFirst().change() - 1));
      // Commit even if no document changed, to record that the full scan has finished. Otherwise,
      // every restart would rescan all keys.
      commit();
    } else {
      lastSweptKey = next.getLast();
      sweptKeyCount += next.size();
      if (unrefreshedKeys.size() > MAX_PENDING / loadingIndexes
          || writer.ramBytesUsed() > HeapShare.INDEX_BUFFER.bytes() / loadingIndexes) {
        refresh(position);
      }
    }
  }

  /**
   * Indexes the next batch of changed documents. They stay in the pending queue until a refresh of
   * the Lucene reader makes them searchable.
   */
  private void indexPending(StateView view) throws IOException {
    long startNanos = System.nanoTime();
    int done = 0;
    long next = lastReadChange + 1;
    for (DocumentUpdate each : pending) {
      if (done > 0 && isBatchOver(startNanos)) {
        next = each.change();
        break;
      }
      for (Bytes key : keys(each)) {
        reindex(view, key);
      }
      done++;
    }
    refresh(position.at(view, next - 1));
    for (; done > 0; done--) {
      pending.remove();
    }
  }

  /** Creates a Lucene document with the given key. */
  static Document newDocument(Bytes key) {
    var document = new Document();
    var bytes = new BytesRef(key.array());
    document.add(new StringField(KEY, bytes, Field.Store.NO));
    document.add(new BinaryDocValuesField(KEY, bytes));
    return document;
  }

  static Term term(Bytes key) {
    return new Term(KEY, new BytesRef(key.array()));
  }

  final boolean contains(Bytes key) throws IOException {
    Boolean changed = unrefreshedKeys.get(key);
    return changed == null ? find(key) != null : changed;
  }

  /** The location of a Lucene document: its segment and its ID within that segment. */
  private record Location(LeafReader segment, int document) {}

  /**
   * Returns the location of a key in the current Lucene reader, or null if the key is not indexed.
   */
  private @Nullable Location find(Bytes key) throws IOException {
    for (LeafReaderContext leaf : reader.leaves()) {
      Bits liveDocs = leaf.reader().getLiveDocs();
      PostingsEnum postings = leaf.reader().postings(term(key), PostingsEnum.NONE);
      for (int id = postings == null ? DocIdSetIterator.NO_MORE_DOCS : postings.nextDoc();
          id != DocIdSetIterator.NO_MORE_DOCS;
          id = postings.nextDoc()) {
        if (liveDocs == null || liveDocs.get(id)) {
          return new Location(leaf.reader(), id);
        }
      }
    }
    return null;
  }

  /**
   * Returns a key's binary doc value for the given field from the current Lucene reader, or null if
   * the key has no such value.
   */
  final @Nullable BytesRef docValue(Bytes key, String field) throws IOException {
    Location location = find(key);
    BinaryDocValues values = location == null ? null : location.segment().getBinaryDocValues(field);
    return location != null && values != null && values.advanceExact(location.document())
        ? values.binaryValue()
        : null;
  }

  private void refresh(IndexPosition next) throws IOException {
    DirectoryReader newer = DirectoryReader.openIfChanged(reader, writer);
    if (newer != null) {
      IndexSnapshot<C> older = previousSnapshot;
      previousSnapshot = currentSnapshot;
      currentSnapshot = null;
      if (older != null) {
        older.reader().decRef();
      }
      if (previousSnapshot == null) {
        reader.decRef();
      }
      reader = newer;
    }
    unrefreshedKeys.clear();
    position = next;
    refreshedNanos = System.nanoTime();
  }

  /** Releases the index snapshots that searches use, so that new searches bypass this index. */
  private void unpublish() throws IOException {
    currentSnapshot = null;
    IndexSnapshot<C> older = previousSnapshot;
    previousSnapshot = null;
    if (older != null) {
      older.reader().decRef();
    }
  }

  private void commitIfDue() throws IOException {
    // The last commit keeps the segments that have been merged since.
    long intervalNanos = hasRoom ? COMMIT_INTERVAL_NANOS : QUIET_PERIOD_NANOS;
    if (writer.hasUncommittedChanges() && System.nanoTime() - committedNanos > intervalNanos) {
      commit();
    }
  }

  private void commit() throws IOException {
    position.write(writer, improvementProgress());
    writer.commit();
    committedNanos = System.nanoTime();
    committedChanges = position.changes();
  }

  /**
   * Commits pending changes to Lucene, so that they need not be reindexed at the next startup, and
   * closes the index.
   */
  @Override
  public void close() throws IOException {
    try {
      if (!unrefreshedKeys.isEmpty()) {
        // Indexing stopped in the middle of a batch, so the index does not match any single version
        // of the data.
        position = IndexPosition.NONE;
      } else if (caughtUpPosition != null && caughtUpPosition.changes() > position.changes()) {
        position = caughtUpPosition;
        commit();
      }
      if (writer.hasUncommittedChanges() || hasUnsavedProgress()) {
        commit();
      }
    } finally {
      unpublish();
      reader.decRef();
      // Use rollback() to close the writer, because it aborts running merges instead of waiting for
      // them.
      writer.rollback();
    }
  }
}
