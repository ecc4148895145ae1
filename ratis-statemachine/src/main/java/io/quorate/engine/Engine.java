package io.quorate.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.AppliedConfiguration;
import io.quorate.cluster.ReplicatedSettings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.digest.Digest;
import io.quorate.digest.DigestMark;
import io.quorate.document.Alias;
import io.quorate.kv.HeaderTable;
import io.quorate.kv.KvCache;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.session.SessionCapacity;
import io.quorate.store.AppliedPosition;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CompactionControl;
import io.quorate.store.EmptyRanges;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.Snapshot;
import io.quorate.store.StateDirectory;
import io.quorate.store.StateReplacedException;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import io.quorate.store.StoreOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/*
 * Each log entry produces one atomic batch that includes the entry's position. The state in memory
 * and on disk therefore always corresponds to a log position, from which replay resumes. RocksDB's
 * write-ahead log is disabled: a crash atomically loses the unflushed writes, and they are replayed
 * from the Raft log.
 *
 * The apply thread builds the batch without a lock. It then reports the results, writes the batch
 * and publishes the new head while holding commitLock. The flush thread makes all earlier writes
 * durable and then advances the durable position. Any thread may open a view, which takes a
 * snapshot and the matching head together under commitLock.
 *
 * close() may be called at any time. It waits for calls in progress, and later calls throw
 * StateReplacedException.
 */

/**
 * The replicated state machine. {@link #apply} applies one log entry at a time, deterministically
 * on every node.
 *
 * <p>Only the apply thread may call {@code apply}, {@code configure} and {@code advance}. All other
 * methods are thread-safe.
 */
public final class Engine implements AutoCloseable {
  private static final int MAX_LARGE_WRITES = 1024;

  private static final KvCache NO_CACHE = new KvCache(0);

  private final RocksStore store;
  private final KvCache cache;
  private final HeaderTable headers;

  /** The record hasher is not thread-safe, so only the apply thread uses this instance. */
  private final RecordHasher hasher = new RecordHasher();

  private final EmptyRanges emptyRanges = new EmptyRanges();

  /**
   * The command applier, or null after a failed batch write. In that case its cached state is ahead
   * of the database, so it must be reloaded. Only written by the apply thread.
   */
  private volatile @Nullable CommandApplier applier;

  /**
   * The exception that permanently stopped the engine from applying entries. Only used by the apply
   * thread.
   */
  private @Nullable RuntimeException failure;

  /**
   * The lock held while a batch is written and its log position is published, so that a new view
   * sees both or neither.
   */
  private final Object commitLock = new Object();

  private volatile StateSummary head;

  /** The indexes of the latest entries with a large operation, in ascending order. */
  private volatile long[] largeWrites = {};

  /** Whether an entry's results have been reported, although {@link #head} does not include it. */
  private volatile boolean committing;

  /** The summary of the state as of the last batch that was written to the store. */
  @GuardedBy("commitLock")
  private StateSummary stored;

  /** The number of bytes written to the store since the engine was opened. */
  @GuardedBy("commitLock")
  private long writtenBytes;

  /** How many of the {@link #writtenBytes} have been flushed to disk. */
  @GuardedBy("commitLock")
  private long flushedBytes;

  private volatile TermIndex durable;

  private volatile Optional<AppliedConfiguration> configuration;

  /**
   * The sequence number of the oldest retained change log record as of the last flush. The removal
   * of older records is durable, so a crash cannot bring them back.
   */
  private volatile long trimmedTo;

  /**
   * The highest format version of any log entry applied so far. Only the apply thread writes this
   * field.
   */
  private volatile int entryVersion;

  /**
   * The hash of this node's data as of the latest {@code DigestMark} command, which is used to
   * compare replicas. Null if no such command has been applied. Only written by the apply thread.
   */
  private volatile @Nullable DigestMark lastMark;

  private volatile @Nullable Consumer<StateView> markListener;

  private final Map<String, Alias> aliases = new ConcurrentHashMap<>();

  private Engine(RocksStore store, KvCache cache, HeaderTable headers) {
    this.store = store;
    this.cache = cache;
    this.headers = headers;
    this.entryVersion = store.format();
    this.applier = new CommandApplier(store, headers);
    this.head = StateSummary.load(store, applier);
    this.stored = head;
    this.durable = head.applied();
    this.configuration = AppliedConfiguration.load(store);
    this.trimmedTo = head.changes().first();
    Alias.load(store, aliases);
    List<DigestMark> marks = digestMarks();
    this.lastMark = marks.isEmpty() ? null : marks.getLast();
  }

  /**
   * Opens the state in the given directory, creating an empty state if there is none.
   *
   * @throws StorageException if the state is corrupt, has another format, or cannot be read
   */
  public static Engine open(Path stateDirectory, StoreOptions options) {
    return open(stateDirectory, options, Set.of());
  }

  /** Opens the state without deleting the given earlier generations, which are still being read. */
  public static Engine open(Path stateDirectory, StoreOptions options, Set<Long> inUse) {
    RocksStore store = new StateDirectory(stateDirectory).open(options, inUse);
    var headers = new HeaderTable(options.headerTableBytes());
    try {
      return new Engine(store, new KvCache(options.recordCacheBytes()), headers);
    } catch (RuntimeException e) {
      headers.close();
      store.close();
      throw e;
    }
  }

  /**
   * Returns the position of the last applied entry, or {@link TermIndex#NONE} if no entry has been
   * applied.
   */
  public TermIndex applied() {
    return head.applied();
  }

  /**
   * Returns the last position that is known to survive a power failure. Log replay starts after
   * this position.
   */
  public TermIndex durable() {
    return durable;
  }

  /**
   * Returns the highest version among the applied log entries, or 1 if no entry has been applied.
   */
  public int entryVersion() {
    return entryVersion;
  }

  /**
   * Returns the revision of the last write, or the base of a later jump. Later writes have higher
   * revisions.
   */
  public long revision() {
    return head.revisions().last();
  }

  /** Returns the epoch in which a revision was assigned, or 0 unless that is the latest epoch. */
  public long epochOfRevision(long revision) {
    StateSummary current = head;
    return revision > current.revisions().epochBase() ? current.revisions().epoch() : 0;
  }

  /**
   * Returns the {@link Entry#revisionBase} for a new entry, which is 0 unless a jump is due.
   *
   * @param discarded the highest revision of any state that this node has discarded
   */
  public long revisionBase(long term, long wallMs, long discarded) {
    var revisions = head.revisions();
    boolean newEpoch = revisions.epoch() != TermHistory.epochOf(term);
    return RevisionCounter.base(revisions.last(), newEpoch, wallMs, discarded);
  }

  /**
   * Returns a cluster time before which no key's time to live passes, or {@code Long.MAX_VALUE}.
   * The time may be too early, in which case {@link Command.ExpireKeys} corrects it.
   */
  public long nextKeyExpiryMs() {
    return head.expiries().keyMs();
  }

  /** Returns the cluster time of the last applied entry. */
  public long timeMs() {
    return head.timeMs();
  }

  /**
   * Returns the cluster time of the next lease expiration, or {@code Long.MAX_VALUE} if there is
   * none.
   */
  public long nextLeaseExpiryMs() {
    return head.expiries().leaseMs();
  }

  /**
   * Returns the cluster time of the next session expiration, or {@code Long.MAX_VALUE} if there is
   * none.
   */
  public long nextSessionExpiryMs() {
    return head.expiries().sessionMs();
  }

  /**
   * Returns the cluster time at which the next idempotency key expires, or {@code Long.MAX_VALUE}
   * if there is none.
   */
  public long nextIdempotencyExpiryMs() {
    return head.expiries().idempotencyMs();
  }

  /** Returns the term of an applied entry, or 0 if it is no longer known. */
  public long termAt(long index) {
    return head.history().termAt(index);
  }

  /**
   * Returns whether a dropped collection still has records for {@link Command.DeleteDropped} to
   * delete.
   */
  public boolean hasDropped() {
    return head.documents().hasDropped();
  }

  /**
   * Returns what an alias refers to, without blocking. The result is at least as recent as any view
   * that was opened before the call.
   */
  public Optional<Alias> alias(String name) {
    return Optional.ofNullable(aliases.get(name));
  }

  /** Returns whether a collection has existed at any time since this engine was opened. */
  public boolean hasHadCollections() {
    return head.documents().hasHadCollections();
  }

  /** Returns whether {@link Command.MaintainIndexes} has an index to build or delete. */
  public boolean hasIndexTasks() {
    return head.documents().hasIndexTasks();
  }

  /**
   * Returns the primary and its in-sync replicas, or empty if the cluster uses ordinary Raft
   * majority commit.
   */
  public Optional<ReplicaSet> replicas() {
    return Optional.ofNullable(head.cluster().replicas());
  }

  /**
   * Returns the last applied Raft configuration, or empty if the cluster has none yet. It is at
   * least as new as the result of an earlier call to {@link #applied}.
   */
  public Optional<AppliedConfiguration> configuration() {
    return configuration;
  }

  /** Returns the replicated settings as of the last applied entry. */
  public ReplicatedSettings settings() {
    return head.cluster().settings();
  }

  /**
   * Returns the access control policy as of the last applied entry, including token hashes. The
   * same instance is returned until the policy changes.
   */
  public AuthPolicy authPolicy() {
    return head.cluster().authPolicy();
  }

  /** Returns an upper bound on the log index of the last change to the set of registered nodes. */
  public long nodesIndex() {
    return head.cluster().nodesIndex();
  }

  /**
   * Applies a log entry atomically.
   *
   * @return the result of each command, in order
   * @throws IllegalStateException if the entry has already been applied
   * @throws StorageFullException if the disk is full; the same entry can be applied again later
   * @throws StorageException if storage fails for any other reason; every later call then fails too
   */
  public List<AppliedCommand> apply(long term, long index, Entry entry) {
    return apply(term, index, entry, results -> {});
  }

  /**
   * Returns the number of entries after an index in which an operation exceeded the normal work
   * limit, up to 1,024. The last one may still be being applied, which can take seconds. Any thread
   * may call this method.
   */
  public int largeWritesAfter(long index) {
    long[] indexes = largeWrites;
    int position = Arrays.binarySearch(indexes, index);
    return indexes.length - (position >= 0 ? position + 1 : -position - 1);
  }

  private void recordLargeWrite(long index) {
    if (largeWritesAfter(index - 1) == 0) {
      int count = largeWrites.length;
      long[] next = Arrays.copyOfRange(largeWrites, count == MAX_LARGE_WRITES ? 1 : 0, count + 1);
      next[next.length - 1] = index;
      largeWrites = next;
    }
  }

  /**
   * Applies a log entry atomically, and reports the results before the batch is written so that
   * clients do not have to wait for the write. Any view opened after the report waits for the
   * batch, and therefore reflects the results. If the batch cannot be written, the results are
   * still valid, because the other nodes compute the same ones.
   *
   * @param onResults a callback that receives the results and must not block; not called if the
   *     entry cannot be evaluated
   */
  public List<AppliedCommand> apply(
      long term, long index, Entry entry, Consumer<List<AppliedCommand>> onResults) {
    checkUsable();
    StateSummary before = head;
    if (index <= before.applied().index()) {
      throw new IllegalStateException(
          "entry "
              + index
              + " was already applied: the applied index is "
              + before.applied().index());
    }
    if (index < 1) {
      throw new IllegalArgumentException(
          "entry "
              + index
              + ": index must be at least 1, because index 0 is the log's initial configuration");
    }
    boolean written = false;
    try {
      List<AppliedCommand> results = apply(before, term, index, entry, onResults);
      written = true;
      if (entry.version() > entryVersion) {
        entryVersion = entry.version();
      }
      return results;
    } catch (StorageFullException | StateReplacedException e) {
      throw e;
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    } finally {
      if (!written) {
        // The batch was not written, so the applier's cached state is ahead of the database.
        // Discard the applier so that it is reloaded.
        applier = null;
      }
    }
  }

  private List<AppliedCommand> apply(
      StateSummary before,
      long term,
      long index,
      Entry entry,
      Consumer<List<AppliedCommand>> onResults) {
    if (applier == null) {
      applier = new CommandApplier(store, headers);
    }
    CommandApplier loaded = applier;
    long timeMs = Math.max(before.timeMs(), entry.timeMs());
    var batch = new Batch(store, term, index, timeMs, entry.wallMs(), hasher, emptyRanges);
    batch.budget().onLargeWrite(() -> recordLargeWrite(index));
    List<AppliedCommand> results = loaded.apply(entry, batch);
    if (entry.version() > entryVersion) {
      batch.put(
          ColumnFamily.META,
          Keyspace.FORMAT_KEY,
          Bytes.wrap(ByteBuffer.allocate(4).putInt(entry.version()).array()));
    }
    StateSummary after = before.after(new TermIndex(term, index), batch, loaded);
    emptyRanges.update(batch);
    try (Snapshot beforeDelete = batch.hasDeletedRanges() ? store.snapshot() : null) {
      synchronized (commitLock) {
        committing = true;
        Alias.update(batch, aliases);
        onResults.accept(results);
        // Invalidate the cached keys first, because the write may fail with an exception.
        cache.invalidate(batch);
        write(after, batch);
        head = after;
        committing = false;
      }
      headers.update(batch, beforeDelete);
    }
    if (batch.hasWrittenPrefix(ColumnFamily.META, Keyspace.DIGEST_MARKS)) {
      lastMark = new DigestMark(index, after.digestRoot());
      Consumer<StateView> listener = markListener;
      if (listener != null) {
        listener.accept(view());
      }
    }
    return results;
  }

  @GuardedBy("commitLock")
  private void write(StateSummary after, Batch batch) {
    after.history().store(stored.history(), batch);
    batch.put(
        ColumnFamily.META,
        Keyspace.APPLIED_KEY,
        new AppliedPosition(after.applied(), after.timeMs()).write());
    writtenBytes += store.write(batch);
    stored = after;
  }

  private void checkUsable() {
    if (failure != null) {
      throw new IllegalStateException(
          "the engine is unusable after an earlier failure: " + failure.getMessage(), failure);
    }
  }

  /**
   * Applies a Raft configuration entry, which is stored atomically with its position.
   *
   * @throws StorageException if the entry cannot be stored, in which case it has not been applied
   */
  public void configure(AppliedConfiguration next) {
    checkUsable();
    synchronized (commitLock) {
      StateSummary after = head.advancedTo(next.position());
      Batch batch = emptyBatch(after);
      next.store(batch);
      write(after, batch);
      configuration = Optional.of(next);
      head = after;
    }
  }

  private Batch emptyBatch(StateSummary at) {
    return new Batch(
        store, at.applied().term(), at.applied().index(), at.timeMs(), 0, new RecordHasher());
  }

  /**
   * Advances the applied position past an entry that changes nothing. The position is stored with
   * the next batch or flush. Does nothing if the index has already been reached.
   */
  public void advance(long term, long index) {
    synchronized (commitLock) {
      if (index > head.applied().index()) {
        head = head.advancedTo(new TermIndex(term, index));
      }
    }
  }

  /**
   * Makes all entries applied before this call durable. This is slow, and must not be called on the
   * apply thread.
   *
   * @return the new durable position, which {@link #durable} also returns from now on
   * @throws StorageFullException if the disk is full; the caller may retry later
   */
  public TermIndex flush() {
    StateSummary target;
    long bytesToFlush;
    synchronized (commitLock) {
      if (!stored.applied().equals(head.applied())) {
        write(head, emptyBatch(head));
      }
      target = stored;
      bytesToFlush = writtenBytes;
    }
    // A RocksDB flush may return before all writes are durable, so repeat it until they are.
    do {
      store.flush();
    } while (flushedIndex() < target.applied().index());
    TermIndex reached;
    synchronized (commitLock) {
      // Take the maximum, because a concurrent flush may already have covered more bytes.
      flushedBytes = Math.max(flushedBytes, bytesToFlush);
      if (target.applied().index() > durable.index()) {
        durable = target.applied();
      }
      reached = durable;
    }
    trimmedTo = target.changes().first();
    store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    return reached;
  }

  /**
   * Fills the {@link HeaderTable} with the stored keys, while entries may be applied. Until then,
   * the table has only the keys that were written since the engine was opened. This takes seconds
   * per gigabyte, and must not be called on the apply thread.
   */
  public void loadHeaders() {
    headers.load(store::scanOnce);
  }

  /** Frees the {@link HeaderTable} of an engine that stays open only for its views. */
  public void releaseHeaders() {
    headers.close();
  }

  public HeaderTable.Stats headerStats() {
    return headers.stats();
  }

  /**
   * Deletes the files of the change log that contain only trimmed changes, including those in level
   * 0, and the changes that rejected large operations have left behind. Must not be called on the
   * apply thread.
   */
  public void dropTrimmedChanges() {
    // This step needs no free space, unlike the next two.
    store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    store.compact(
        ColumnFamily.CHANGE, Keyspace.change(operations() + 1), Keyspace.change(Long.MAX_VALUE));
    store.moveOutOfLevel0(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
  }

  public CompactionControl compactions() {
    return store.compactions();
  }

  /** Returns whether {@link #compactDeletedRanges} has work to do. */
  public boolean hasDeletedRanges() {
    return store.hasDeletedRanges();
  }

  /** See {@link RocksStore#compactDeletedRanges}. Must not be called on the apply thread. */
  public void compactDeletedRanges() {
    store.compactDeletedRanges();
  }

  private long flushedIndex() {
    return AppliedPosition.read(store.getFlushed(ColumnFamily.META, Keyspace.APPLIED_KEY))
        .applied()
        .index();
  }

  /**
   * Returns a consistent snapshot that can be read while the engine keeps applying entries. Close
   * it promptly, because it prevents old record versions from being removed.
   */
  public StateView view() {
    synchronized (commitLock) {
      return new StateView(store.snapshot(), head, cache, StateDirectory.generation(store));
    }
  }

  /**
   * Returns a view that never blocks. It serves gets from the record cache, and throws {@link
   * io.quorate.store.NotCachedException} for any other record.
   */
  public StateView cachedView() {
    KvCache usable = committing ? NO_CACHE : cache;
    return new StateView(Snapshot.unpinned(store), head, usable, StateDirectory.generation(store));
  }

  /**
   * Returns how many more puts a client session can accept at the given cluster time before it
   * reaches its limit on unacknowledged results. The count reflects every entry whose results have
   * been reported. This method does not read from disk, but blocks while an entry is being
   * evaluated.
   */
  public SessionCapacity sessionCapacity(long sessionId, long timeMs) {
    CommandApplier loaded = applier;
    return loaded == null
        ? SessionCapacity.NONE
        : loaded.sessionCapacity(sessionId, Math.max(timeMs, head.timeMs()));
  }

  /** Returns the number of read snapshots ({@link StateView}s) that have not been closed yet. */
  public int openViews() {
    return store.openSnapshots();
  }

  /**
   * Returns the current hash of all of this node's data, and the log position that the hash
   * corresponds to.
   */
  public DigestRoot digest() {
    StateSummary summary = head;
    return new DigestRoot(summary.applied(), summary.digestRoot().toString());
  }

  /**
   * Returns the last 16 hashes of this node's data that were recorded for comparing replicas,
   * oldest first. Each {@code DigestMark} command records one hash.
   */
  public List<DigestMark> digestMarks() {
    return Digest.marks(store);
  }

  /**
   * Returns the hash of this node's data as of the latest {@link Command.DigestMark} command, for
   * comparing replicas. Does not access the database, and so never blocks.
   */
  public Optional<DigestMark> lastMark() {
    return Optional.ofNullable(lastMark);
  }

  /**
   * Sets a listener that receives a snapshot of the state whenever a {@link Command.DigestMark}
   * command is applied. All nodes take that snapshot at the same log index, so their snapshots can
   * be compared.
   *
   * @param listener the listener, which must close the view and must not block, or null to remove
   *     the listener
   */
  public void setMarkListener(@Nullable Consumer<StateView> listener) {
    markListener = listener;
  }

  /**
   * Returns the number of bytes written since the last flush, which would have to be replayed from
   * the log after a crash.
   */
  public long unflushedBytes() {
    synchronized (commitLock) {
      return writtenBytes - flushedBytes;
    }
  }

  /**
   * Flushes the state and creates an on-disk snapshot (a RocksDB checkpoint with a manifest) in a
   * directory that must not exist. This is slow, because every file is read to compute its
   * checksum.
   */
  public Checkpoint checkpoint(Path directory) {
    flush();
    return Checkpoint.create(store, directory);
  }

  /**
   * Creates an on-disk snapshot that contains only cluster metadata and the access control policy,
   * for a witness (a voter that stores no user data). The snapshot's size does not depend on the
   * amount of user data.
   */
  public Checkpoint checkpointWithoutData(Path directory) {
    flush();
    Path scratch = directory.resolveSibling(directory.getFileName() + ".whole");
    try (RocksStore copy = new StateDirectory(scratch).open(StoreOptions.SMALL);
        Snapshot snapshot = store.snapshot()) {
      AppliedPosition last =
          AppliedPosition.read(snapshot.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      var batch =
          new Batch(
              copy,
              last.applied().term(),
              last.applied().index(),
              last.timeMs(),
              0,
              new RecordHasher());
      snapshot.scan(
          ColumnFamily.CLUSTER,
          Bytes.EMPTY,
          Bytes.EMPTY,
          (key, value) -> {
            batch.put(ColumnFamily.CLUSTER, key, value.bytes());
            return true;
          });
      for (Bytes key : List.of(Keyspace.APPLIED_KEY, Keyspace.FORMAT_KEY)) {
        Bytes value = snapshot.get(ColumnFamily.META, key);
        if (value != null) {
          batch.put(ColumnFamily.META, key, value);
        }
      }
      Bytes policy = snapshot.get(ColumnFamily.LEASE, Keyspace.AUTH_POLICY_KEY);
      if (policy != null) {
        batch.put(ColumnFamily.LEASE, Keyspace.AUTH_POLICY_KEY, policy);
        Digest.load(copy).update(batch);
      }
      copy.write(batch);
      copy.flush();
      return Checkpoint.create(copy, directory);
    } finally {
      StateDirectory.delete(scratch);
    }
  }

  /**
   * Runs pending compactions and then creates an on-disk snapshot. Compacting first keeps most SST
   * files stable, so successive snapshots can share them. After a bulk import, this takes as long
   * as rewriting the entire database.
   */
  public Checkpoint compactedCheckpoint(Path directory) {
    flush();
    store.compactIfBacklogged();
    return checkpoint(directory);
  }

  /**
   * Reads every data file and verifies its checksums. This detects corruption in blocks that no
   * read has touched yet.
   *
   * @throws io.quorate.store.CorruptStateException if a file is corrupt; the exception names the
   *     file
   */
  public void verifyChecksums() {
    store.verifyChecksums();
  }

  /**
   * Verifies the checksums of one of the {@link #files}. Does nothing if compaction has removed the
   * file.
   */
  public void verifyChecksums(Path file) {
    store.verifyChecksums(file);
  }

  /** Returns the current data files. The set of files changes with every flush. */
  public List<Path> files() {
    return store.liveFiles();
  }

  /**
   * Returns the total number of changes ever recorded in the change log, like {@link
   * StateView#operations}. Does not access the database, and so never blocks.
   */
  public long operations() {
    return head.changes().next() - 1;
  }

  /**
   * Returns the leader's wall clock for the last entry that changed data, in milliseconds since the
   * Unix epoch, or 0 if the change log no longer has that entry.
   */
  public long lastChangeWallMs() {
    try (StateView view = view()) {
      var last = view.changes(Math.max(1, view.operations()), 1);
      return last.isEmpty() ? 0 : last.getFirst().change().getWallMs();
    }
  }

  /**
   * Returns the number of sessions, including expired ones that are about to be removed. Reads one
   * record per session.
   */
  public long countSessions() {
    return count(
        ColumnFamily.SESSION,
        Keyspace.sessionExpiry(head.expiries().sessionMs(), 0),
        Keyspace.SESSION_EXPIRIES.prefixEnd());
  }

  /**
   * Returns the number of leases, including expired ones that are about to be removed. Reads one
   * record per lease.
   */
  public long countLeases() {
    return count(
        ColumnFamily.LEASE,
        Keyspace.leaseExpiry(head.expiries().leaseMs(), 0),
        Keyspace.LEASE_EXPIRIES.prefixEnd());
  }

  /**
   * Returns the number of keys. It is exact if the header table is complete. Otherwise it is
   * RocksDB's estimate, which counts an overwritten key several times until it has been compacted.
   */
  public long countKeys() {
    HeaderTable.Stats table = headers.stats();
    return table.complete()
        ? table.keys()
        : Math.max(table.keys(), store.estimateRecords(ColumnFamily.KV));
  }

  private long count(ColumnFamily columnFamily, Bytes start, Bytes end) {
    long[] count = {0};
    try (Snapshot snapshot = store.snapshot()) {
      snapshot.scan(
          columnFamily,
          start,
          end,
          (_, _) -> {
            count[0]++;
            return true;
          });
    }
    return count[0];
  }

  /** Returns the size of the change log's files, which can still contain trimmed changes. */
  public long changeLogDiskBytes() {
    return store.diskBytes(ColumnFamily.CHANGE);
  }

  /** Returns storage statistics. May block if the store is busy. */
  public EngineStats stats() {
    StateSummary summary = head;
    return new EngineStats(
        summary.applied(),
        durable,
        unflushedBytes(),
        store.diskBytes(),
        summary.changes().first(),
        summary.changes().next(),
        summary.changes().bytes());
  }

  /**
   * Closes the engine without flushing; unflushed entries are replayed from the log on restart.
   * Reads on open views then fail with an exception. Idempotent.
   */
  @Override
  public void close() {
    headers.close();
    store.close();
  }

  /**
   * Storage statistics of the state machine.
   *
   * @param unflushedBytes the bytes written since the last flush, which are replayed from the log
   *     after a crash
   * @param diskBytes the size of the database files
   * @param firstChange the counter of the oldest retained change
   * @param nextChange the counter that the next change will get
   * @param changeBytes the total size of the retained changes
   */
  public record EngineStats(
      TermIndex applied,
      TermIndex durable,
      long unflushedBytes,
      long diskBytes,
      long firstChange,
      long nextChange,
      long changeBytes) {}
}
