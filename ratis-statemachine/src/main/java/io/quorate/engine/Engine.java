package io.quorate.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.Settings;
import io.quorate.cluster.TermHistory;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.digest.Digest;
import io.quorate.digest.DigestMark;
import io.quorate.document.DocumentQuery;
import io.quorate.kv.KvCache;
import io.quorate.lease.LeaseQuery;
import io.quorate.session.SessionCapacity;
import io.quorate.session.SessionQuery;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.Position;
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
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/*
 * The state of one node, and the one function that changes it.
 *
 * Everything an entry writes is one batch, with the position of the entry in it. So the state in memory and on disk is always that of
 * some position, and the position says where the log must be replayed from. There is no write-ahead log under it: what was not flushed
 * is lost in a crash, atomically, and comes again from the Raft log.
 *
 *   apply thread     apply, advance: builds the batch without a lock, then tells the outcome, writes the batch and publishes the new head under `commit`
 *   flush thread     flush: everything written before the call becomes durable; then `durable` moves
 *   any thread       view: a snapshot and the head that belongs to it, taken together under `commit`
 *
 * close() may come at any time; whoever is inside is waited for, whoever comes later gets StateReplacedException.
 */

/**
 * The replicated state: {@link #apply} moves it from one log entry to the next, the same way on
 * every node.
 *
 * <p>One thread applies and advances; everything else may be called by any thread.
 */
public final class Engine implements AutoCloseable {
  private final RocksStore store;
  private final KvCache cache;
  private final RecordHasher hasher = new RecordHasher(); // only touched by the apply thread

  /**
   * Null = must be loaded from the store, because a batch was not written. Only written by the
   * apply thread.
   */
  private volatile @Nullable Applier applier;

  /** What stopped apply for good. Only touched by the apply thread. */
  private @Nullable RuntimeException failure;

  /** Held while a batch is written and its head published. */
  private final Object commit = new Object();

  private volatile StateSummary head;

  @GuardedBy("commit")
  private StateSummary
      stored; // what the database holds of the position; behind head after an advance

  @GuardedBy("commit")
  private long writtenBytes; // since it was opened

  @GuardedBy("commit")
  private long flushedBytes; // of them

  private volatile TermIndex durable;

  /** Changes below it were trimmed for good: a crash does not bring them back. */
  private volatile long trimmedTo;

  /** Only written by the apply thread. */
  private volatile int entryVersion;

  /** Null = there is none. Only written by the apply thread. */
  private volatile @Nullable DigestMark lastMark;

  private volatile @Nullable Consumer<View> markViewer;

  private Engine(RocksStore store, KvCache cache) {
    this.store = store;
    this.cache = cache;
    this.applier = new Applier(store);
    this.head = load(applier);
    this.stored = head;
    this.durable = head.applied();
    this.trimmedTo = head.firstChange();
    this.entryVersion = entryVersion(store, head);
    List<DigestMark> marks = digestMarks();
    this.lastMark = marks.isEmpty() ? null : marks.getLast();
  }

  /**
   * Opens the state in the folder, an empty one if there is none.
   *
   * @throws StorageException it is damaged, from a newer program, or cannot be read
   */
  public static Engine open(Path stateDirectory, StoreOptions options) {
    RocksStore store = new StateDirectory(stateDirectory).open(options);
    try {
      return new Engine(store, new KvCache(options.recordCacheBytes()));
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private static int entryVersion(RocksStore store, StateSummary head) {
    return entryVersion(store, head.replicas() == null ? 1 : Entry.REPLICA_SETS);
  }

  /**
   * What the store says.
   *
   * @param older where an older program has written it, which did not say
   */
  static int entryVersion(RocksStore store, int older) {
    Bytes stored = store.get(ColumnFamily.META, Keyspace.ENTRY_VERSION_KEY);
    return stored == null ? older : ByteBuffer.wrap(stored.array()).getInt();
  }

  private StateSummary load(Applier loaded) {
    Position position = Position.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
    return new StateSummary(
        position.applied(),
        position.timeMs(),
        TermHistory.load(store),
        loaded.settings(),
        loaded.replicas(),
        loaded.digestRoot(),
        loaded.changes().first(),
        loaded.changes().next(),
        loaded.changes().bytes(),
        LeaseQuery.nextExpiryMs(store, 0),
        SessionQuery.nextExpiryMs(store, 0),
        DocumentQuery.hasDropped(store),
        position.applied().index());
  }

  /** The last entry that the state contains; {@link TermIndex#NONE} before the first. */
  public TermIndex applied() {
    return head.applied();
  }

  /** The position that is known to survive a power cut: replay begins after it. */
  public TermIndex durable() {
    return durable;
  }

  /** The newest version of the entries that the state is made of; 1 when there is none. */
  public int entryVersion() {
    return entryVersion;
  }

  /** Cluster time of the last entry. */
  public long timeMs() {
    return head.timeMs();
  }

  /** Cluster time at which the first lease is due; {@code Long.MAX_VALUE} = never. */
  public long nextLeaseExpiryMs() {
    return head.nextLeaseExpiryMs();
  }

  /** Cluster time at which the first session is due; {@code Long.MAX_VALUE} = never. */
  public long nextSessionExpiryMs() {
    return head.nextSessionExpiryMs();
  }

  /** Whether {@link Command.DeleteDropped} has something to do. */
  public boolean hasDropped() {
    return head.hasDropped();
  }

  /** Who belongs to the group with which primary; empty = it decides by majority. */
  public Optional<ReplicaSet> replicas() {
    return Optional.ofNullable(head.replicas());
  }

  /** Returns the replicated settings as of the last applied entry. */
  public Settings settings() {
    return head.settings();
  }

  /** No later entry has changed which nodes are registered, or how. */
  public long nodesIndex() {
    return head.nodesIndex();
  }

  /**
   * Applies the entry, wholly or not at all.
   *
   * @return the outcome of each command, in order
   * @throws IllegalStateException it has been applied already
   * @throws StorageFullException there is no space; the same entry can be applied again later
   * @throws StorageException another one: every later call fails the same way
   */
  public List<AppliedCommand> apply(long term, long index, Entry entry) {
    return apply(term, index, entry, results -> {});
  }

  /**
   * The same, and tells the outcome as soon as it is certain, before the batch is written: the
   * callers need not wait for that. Every view taken from then on has what was told, since it waits
   * for the batch; and when that cannot be written the outcome is what the other nodes come to.
   *
   * @param decided must not block; is not called when the entry cannot be evaluated
   */
  public List<AppliedCommand> apply(
      long term, long index, Entry entry, Consumer<List<AppliedCommand>> decided) {
    checkUsable();
    StateSummary before = head;
    if (index <= before.applied().index()) {
      throw new IllegalStateException(
          "entry "
              + index
              + " comes again: entries up to "
              + before.applied().index()
              + " are applied");
    }
    if (index < 1) {
      throw new IllegalArgumentException(
          "entry " + index + ": index 0 is the log's first configuration, ids begin at 1");
    }
    boolean written = false;
    try {
      List<AppliedCommand> results = apply(before, term, index, entry, decided);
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
        // What the features remember is ahead of the database now.
        applier = null;
      }
    }
  }

  private List<AppliedCommand> apply(
      StateSummary before,
      long term,
      long index,
      Entry entry,
      Consumer<List<AppliedCommand>> decided) {
    if (applier == null) {
      applier = new Applier(store);
    }
    Applier loaded = applier;
    var applied = new TermIndex(term, index);
    long timeMs = Math.max(before.timeMs(), entry.timeMs());
    var batch = new Batch(store, term, index, timeMs, entry.wallMs(), hasher);
    List<AppliedCommand> results = loaded.apply(entry, batch);
    if (entry.version() > entryVersion) {
      batch.put(
          ColumnFamily.META,
          Keyspace.ENTRY_VERSION_KEY,
          Bytes.wrap(ByteBuffer.allocate(4).putInt(entry.version()).array()));
    }
    var after =
        new StateSummary(
            applied,
            timeMs,
            before.history().with(term, index),
            loaded.settings(),
            loaded.replicas(),
            loaded.digestRoot(),
            loaded.changes().first(),
            loaded.changes().next(),
            loaded.changes().bytes(),
            nextLeaseExpiryMs(before, batch),
            nextSessionExpiryMs(before, batch),
            batch.wrote(ColumnFamily.DOCUMENT, Keyspace.DROPPED)
                ? DocumentQuery.hasDropped(batch)
                : before.hasDropped(),
            batch.wrote(ColumnFamily.CLUSTER, Keyspace.NODES) ? index : before.nodesIndex());
    synchronized (commit) {
      decided.accept(results);
      cache.written(batch); // before: when either fails, the cache knows less and nothing wrong
      write(after, batch);
      head = after;
    }
    if (batch.wrote(ColumnFamily.META, Keyspace.DIGEST_MARKS)) {
      lastMark = new DigestMark(index, after.digestRoot());
      Consumer<View> viewer = markViewer;
      if (viewer != null) {
        viewer.accept(view());
      }
    }
    return results;
  }

  @GuardedBy("commit")
  private void write(StateSummary after, Batch batch) {
    after.history().store(stored.history(), batch);
    batch.put(
        ColumnFamily.META,
        Keyspace.APPLIED_KEY,
        new Position(after.applied(), after.timeMs()).write());
    writtenBytes += store.write(batch);
    stored = after;
  }

  // Nothing is due before what was due first, but what this entry added.
  private static long nextLeaseExpiryMs(StateSummary before, Batch batch) {
    return batch.wrote(ColumnFamily.LEASE, Keyspace.LEASE_EXPIRIES)
        ? LeaseQuery.nextExpiryMs(batch, Math.min(before.nextLeaseExpiryMs(), batch.timeMs()))
        : before.nextLeaseExpiryMs();
  }

  private static long nextSessionExpiryMs(StateSummary before, Batch batch) {
    return batch.wrote(ColumnFamily.SESSION, Keyspace.SESSION_EXPIRIES)
        ? SessionQuery.nextExpiryMs(batch, Math.min(before.nextSessionExpiryMs(), batch.timeMs()))
        : before.nextSessionExpiryMs();
  }

  private void checkUsable() {
    if (failure != null) {
      throw new IllegalStateException(
          "the engine has failed before: " + failure.getMessage(), failure);
    }
  }

  /**
   * Moves past an entry that is not for the state: a configuration or metadata entry. It is stored
   * with the next batch or flush. Does nothing when the state is there already.
   */
  public void advance(long term, long index) {
    synchronized (commit) {
      if (index > head.applied().index()) {
        head = head.advancedTo(new TermIndex(term, index), head.history().with(term, index));
      }
    }
  }

  /**
   * Makes everything that was applied before the call durable. Slow; not on the apply thread.
   *
   * @return the durable position, which {@link #durable} says from then on
   * @throws StorageFullException there is no space; try again later
   */
  public TermIndex flush() {
    StateSummary target;
    long flushing;
    synchronized (commit) {
      if (!stored.applied().equals(head.applied())) {
        StateSummary advanced = head;
        var batch =
            new Batch(
                store,
                advanced.applied().term(),
                advanced.applied().index(),
                advanced.timeMs(),
                0,
                new RecordHasher());
        write(advanced, batch);
      }
      target = stored;
      flushing = writtenBytes;
    }
    do { // hardly ever twice
      store.flush();
    } while (flushedIndex() < target.applied().index());
    TermIndex reached;
    synchronized (commit) {
      // Another flush may have come further.
      flushedBytes = Math.max(flushedBytes, flushing);
      if (target.applied().index() > durable.index()) {
        durable = target.applied();
      }
      reached = durable;
    }
    trimmedTo = target.firstChange();
    store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    return reached;
  }

  /**
   * Gives back the space of what was deleted and flushed, which would otherwise come with later
   * writes. Slow; not on the apply thread.
   *
   * @param spareBytes of the disk: no more is taken meanwhile
   */
  public void compact(LongSupplier spareBytes) {
    store.moveDown(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(trimmedTo));
    store.compact(ColumnFamily.KV, spareBytes);
    store.compact(ColumnFamily.DOCUMENT, spareBytes);
    store.compact(ColumnFamily.VECTOR, spareBytes);
  }

  private long flushedIndex() {
    return Position.read(store.getFlushed(ColumnFamily.META, Keyspace.APPLIED_KEY))
        .applied()
        .index();
  }

  /**
   * A consistent state that can be read while the engine goes on. Close it soon: it holds back the
   * removal of old versions.
   */
  public View view() {
    synchronized (commit) {
      return new View(store.snapshot(), head, cache, StateDirectory.generation(store));
    }
  }

  /**
   * What the session would take in an entry of this cluster time, after all entries whose outcome
   * has been told. Reads no disk; waits while an entry is evaluated.
   */
  public SessionCapacity sessionRoom(long sessionId, long timeMs) {
    Applier loaded = applier;
    return loaded == null
        ? SessionCapacity.NONE
        : loaded.room(sessionId, Math.max(timeMs, head.timeMs()));
  }

  /** How many views have been taken and not closed. */
  public int openViews() {
    return store.openSnapshots();
  }

  /** The digest root with the position that it is of. */
  public DigestRoot digest() {
    StateSummary now = head;
    return new DigestRoot(now.applied(), now.digestRoot().toString());
  }

  /** Roots recorded by DigestMark entries, oldest first; the last 16. */
  public List<DigestMark> digestMarks() {
    return Digest.marks(store);
  }

  /** The last of them; never waits for the store. */
  public Optional<DigestMark> lastMark() {
    return Optional.ofNullable(lastMark);
  }

  /**
   * From now on gives the state as of each {@link Command.DigestMark}, which other nodes have, too.
   *
   * @param viewer closes it, and must not block; null = nobody wants any more
   */
  public void viewMarks(@Nullable Consumer<View> viewer) {
    markViewer = viewer;
  }

  /** What a crash would lose and the log would have to give again. */
  public long unflushedBytes() {
    synchronized (commit) {
      return writtenBytes - flushedBytes;
    }
  }

  /**
   * A copy of the state in a folder that must not exist: hard links and a manifest. Flushes. Long:
   * it reads every file for its checksum.
   */
  public Checkpoint checkpoint(Path directory) {
    flush();
    return Checkpoint.take(store, directory);
  }

  /** The same for a member that keeps no data: as small, whatever the state holds. */
  public Checkpoint checkpointWithoutData(Path directory) {
    flush();
    Path scratch = directory.resolveSibling(directory.getFileName() + ".whole");
    try (RocksStore copy = new StateDirectory(scratch).open(StoreOptions.SMALL);
        Snapshot now = store.snapshot()) {
      Position last = Position.read(now.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      var batch =
          new Batch(
              copy,
              last.applied().term(),
              last.applied().index(),
              last.timeMs(),
              0,
              new RecordHasher());
      now.scan(
          ColumnFamily.CLUSTER,
          Bytes.EMPTY,
          Bytes.EMPTY,
          (key, value) -> {
            batch.put(ColumnFamily.CLUSTER, key, value.bytes());
            return true;
          });
      for (Bytes key : List.of(Keyspace.APPLIED_KEY, Keyspace.ENTRY_VERSION_KEY)) {
        Bytes value = now.get(ColumnFamily.META, key);
        if (value != null) {
          batch.put(ColumnFamily.META, key, value);
        }
      }
      copy.write(batch);
      copy.flush();
      return Checkpoint.take(copy, directory);
    } finally {
      StateDirectory.delete(scratch);
    }
  }

  /**
   * The same with files that mostly stay as they are, which the next such checkpoint has, too.
   * After an import it takes as long as writing the whole state once more.
   */
  public Checkpoint settledCheckpoint(Path directory) {
    flush();
    store.settle();
    return checkpoint(directory);
  }

  /**
   * Reads every file and compares its checksums; damage inside a file that no reader has met yet
   * shows here.
   *
   * @throws io.quorate.store.CorruptStateException naming the file
   */
  public void verifyChecksums() {
    store.verifyChecksums();
  }

  /** The same for one of the {@link #files}, if it is still one. */
  public void verifyChecksums(Path file) {
    store.verifyChecksums(file);
  }

  /** What the state is in; others come and these go with every flush. */
  public List<Path> files() {
    return store.liveFiles();
  }

  /** As {@link View#operations} of the newest view; never waits for the store. */
  public long operations() {
    return head.nextChange() - 1;
  }

  /** May wait for the store, where that is busy. */
  public EngineStats stats() {
    StateSummary now = head;
    return new EngineStats(
        now.applied(),
        durable,
        unflushedBytes(),
        store.estimateRecords(ColumnFamily.KV),
        store.property("rocksdb.cur-size-all-mem-tables"),
        store.diskBytes(),
        now.firstChange(),
        now.nextChange(),
        now.changeBytes());
  }

  /**
   * Without a flush: what was not flushed comes again from the log. Views become unusable, safely.
   * Idempotent.
   */
  @Override
  public void close() {
    store.close();
  }
}
