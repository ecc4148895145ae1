package io.quorate.server.storage.index;

import io.quorate.change.ChangeRecord;
import io.quorate.command.TermIndex;
import io.quorate.document.DocumentQuery;
import io.quorate.document.IndexedContent;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadPriority;
import io.quorate.server.storage.disk.DiskUsage;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateReplacedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and maintains either the vector indexes or the full-text indexes in the background, with
 * one index for each collection that is large enough. Only the indexes in the {@link IndexPool} are
 * open. The manager follows the change log on behalf of the others. An index that cannot be read or
 * written is deleted and rebuilt. Repeated failures are retried with exponential backoff. No thread
 * is started until there is a collection or an index on disk.
 *
 * @param <T> the type of the indexed content
 */
final class IndexManager<T extends IndexedContent, I extends CollectionIndex<?>>
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexManager.class);

  private static final int CHANGE_BATCH_SIZE = 10_000;

  /** The number of change log records that take as long to read as one collection to check. */
  private static final long CHANGES_PER_COLLECTION = 100;

  /** The time from a write to its indexing, and between rounds while work remains. */
  private static final Duration ROUND_DELAY = Duration.ofMillis(50);

  /** The time from a write to the next round while no collection has an index. */
  private static final Duration DISCOVERY_DELAY = Duration.ofSeconds(1);

  /** Keeps the manifest of a snapshot well below the maximum size of a message. */
  private static final int MAX_SNAPSHOT_FILES = 20_000;

  /** The time after which the turn of an index that has caught up ends despite optional work. */
  private static final long TURN_NANOS = Duration.ofSeconds(5).toNanos();

  private static final long BOOST_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int MAX_BACKOFF_SECONDS = 60;
  private static final int CLOSE_TIMEOUT_SECONDS = 10;
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(2);

  /** Opens an index in a directory, which may be empty. */
  interface Opener<T, I> {
    I open(T content, Path directory) throws IOException;
  }

  /**
   * Describes a kind of index.
   *
   * @param name the name used for threads, directories and messages
   * @param minSize the {@linkplain IndexedContent#isAtLeast size} from which an index is built
   * @param isLowPriority whether indexing runs at low CPU priority until searches {@linkplain
   *     #reportMiss miss} the index
   */
  record Kind<T, I>(
      String name, Class<T> content, int minSize, boolean isLowPriority, Opener<T, I> opener) {}

  private final Kind<T, I> kind;
  private final Path directory;
  private final SnapshotIndexFiles received;
  private final LocalState state;
  private final Supplier<DiskUsage> disk;
  private final Map<Long, ManagedIndex<I>> indexes = new ConcurrentHashMap<>();
  private final AtomicLong searches = new AtomicLong();
  private final Consumer<CorruptStateException> onCorruption;

  /**
   * The task that checks the database for changes and opens read views for indexing. It runs at
   * normal CPU priority, because it takes locks that other threads may wait for.
   */
  private final BackgroundTask poller;

  /**
   * The executor for indexing work. Its thread runs at low CPU priority if {@code
   * Kind.isLowPriority} is set.
   */
  private final ExecutorService worker;

  /**
   * Runs the indexing work at normal CPU priority while searches are slowed down by unindexed
   * documents. A second thread is needed because a lowered thread priority cannot be raised again.
   */
  private final ExecutorService boostedWorker;

  /** The collections whose closed indexes searches are waiting for. */
  private final Set<Long> requested = ConcurrentHashMap.newKeySet();

  /** Whether searches wait for the first round, which finds the indexes that are on disk. */
  private volatile boolean isStarting;

  /** The last {@link LocalState#generation} for which index files were looked for. */
  private volatile long checkedGeneration = -1;

  private volatile boolean closing;
  private volatile long boostUntilNanos = System.nanoTime();

  private volatile StateVersion indexedVersion = StateVersion.NONE;

  // The following fields are never accessed concurrently, so they need no lock.

  private boolean isPriorityLowered;
  private final IndexPool<I> pool;
  private final Map<String, ManagedIndex<I>> byName = new HashMap<>();
  private long generation = -1;
  private long savedNanos = System.nanoTime();
  private long savedChanges;
  private boolean hasRoom;
  private int collections;

  /** The position up to which the closed indexes are current, unless they wait for a turn. */
  private IndexPosition followed = IndexPosition.NONE;

  private record StateVersion(TermIndex applied, long generation) {
    static final StateVersion NONE = new StateVersion(TermIndex.NONE, -1);
  }

  /**
   * Starts managing the indexes of one kind.
   *
   * @param groupDirectory the group's directory, in which this manager uses one subdirectory
   * @param disk measures the free space, which limits index builds and merges
   * @param onCorruption the callback to invoke if the state is found to be corrupt
   */
  IndexManager(
      Kind<T, I> kind,
      IndexPool.Capacity capacity,
      Path groupDirectory,
      LocalState state,
      Supplier<DiskUsage> disk,
      Consumer<CorruptStateException> onCorruption) {
    this.kind = kind;
    this.directory = groupDirectory.resolve(kind.name);
    this.received = new SnapshotIndexFiles(groupDirectory, kind.name);
    this.state = state;
    this.disk = disk;
    this.onCorruption = onCorruption;
    this.pool = new IndexPool<>(capacity);
    this.isStarting = Files.isDirectory(directory);
    this.worker = executor("quorate-" + kind.name + "-indexer");
    this.boostedWorker = executor("quorate-" + kind.name + "-urgent");
    this.poller = new BackgroundTask("quorate-" + kind.name, this::run);
    state.onChange(this::onStateChange);
  }

  private void onStateChange() {
    long current = state.generation();
    boolean isReplaced = current != checkedGeneration;
    checkedGeneration = current;
    // Data without collections may have replaced data that had indexes, which must be deleted.
    if (state.query(Engine::hasHadCollections).orElse(false)
        || (isReplaced && (Files.isDirectory(directory) || received.exists()))) {
      poller.wakeIn(indexes.isEmpty() && !isReplaced ? DISCOVERY_DELAY : ROUND_DELAY);
    }
  }

  private static ExecutorService executor(String name) {
    return Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
  }

  /**
   * Returns a collection's index for a search, or null if it has none or the index cannot be opened
   * within two seconds. Thread-safe.
   *
   * @param pause a callback that is invoked while waiting, and may throw or block
   */
  @Nullable I get(long collection, Runnable pause) {
    if (isStarting) {
      waitWhile(() -> isStarting, pause);
      isStarting = false;
    }
    ManagedIndex<I> managed = indexes.get(collection);
    if (managed == null) {
      return null;
    }
    managed.lastSearch = searches.incrementAndGet();
    managed.usedNanos = System.nanoTime();
    if (managed.index == null) {
      requested.add(collection);
      waitWhile(() -> requested.contains(collection), pause);
    }
    return managed.index;
  }

  private void waitWhile(BooleanSupplier condition, Runnable pause) {
    reportMiss();
    poller.wake();
    Deadline deadline = Deadline.after(OPEN_TIMEOUT);
    while (condition.getAsBoolean() && !closing && !deadline.isPast()) {
      pause.run();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
    }
  }

  /**
   * Reports that a search had to scan many unindexed documents, and temporarily raises the priority
   * of indexing. Otherwise such searches could starve the indexer of CPU indefinitely. Thread-safe.
   */
  void reportMiss() {
    boostUntilNanos = System.nanoTime() + BOOST_NANOS;
  }

  /**
   * Returns the indexing progress of a collection, or an empty stream if it has no index.
   * Thread-safe.
   */
  Stream<IndexProgress> progress(long collection) {
    return Optional.ofNullable(indexes.get(collection)).stream()
        .map(each ->
            IndexProgress.newBuilder()
                .setKind(kind.name)
                .setDocuments(each.progress().documents())
                .setRemainingMs(each.progress().remaining().toMillis())
                .build());
  }

  /**
   * Hard-links the files of the largest indexes into a directory, to be sent to another node. The
   * receiver rebuilds the others, and any that cannot be linked. Thread-safe.
   *
   * @return the links of each index
   */
  List<List<Path>> link(Path target) {
    var links = new ArrayList<List<Path>>();
    int files = 0;
    for (ManagedIndex<I> each : largestFirst().toList()) {
      try {
        if (files < MAX_SNAPSHOT_FILES && Files.isDirectory(each.directory)) {
          String prefix = SnapshotIndexFiles.name(kind.name, each.collection, "");
          links.add(SnapshotIndexFiles.linkCommit(each.directory, target, prefix));
          files += links.getLast().size();
        }
      } catch (IOException e) {
        warn("the snapshot omits", each, e);
      }
    }
    return links;
  }

  private Stream<ManagedIndex<I>> largestFirst() {
    // Sort by a copy of the sizes, which the indexer may change meanwhile.
    return indexes.values().stream()
        .map(each -> Map.entry(-each.documents, each))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue);
  }

  private void warn(String action, ManagedIndex<I> managed, Exception e) {
    LOG.warn("{} the {} index of collection {}: {}", action, kind.name, managed.name, e.toString());
  }

  private void run() throws Exception {
    poll();
    if (!isIdle()) {
      poller.wakeIn(indexes.isEmpty() && !isStarting ? DISCOVERY_DELAY : ROUND_DELAY);
    } else if (!pool.open.isEmpty()) {
      poller.wakeIn(pool.capacity.idleTimeout().dividedBy(4));
    }
  }

  /** Returns whether there is no work until the data changes. Thread-safe. */
  boolean isIdle() {
    return indexedVersion.equals(new StateVersion(state.applied(), state.generation()));
  }

  private void poll() throws Exception {
    // Read the data's version before opening the view, so that a write applied in between is never
    // mistaken for one that has been indexed.
    var current = new StateVersion(state.applied(), state.generation());
    indexedVersion = StateVersion.NONE;
    if (kind.isLowPriority && !isPriorityLowered && !indexes.isEmpty()) {
      worker.execute(ThreadPriority::lower);
      isPriorityLowered = true;
    }
    try (StateView view = state.view()) {
      if (state.generation() != current.generation) {
        // A snapshot from another node has just replaced the data, so start over at the next poll.
        return;
      }
      ExecutorService chosen = System.nanoTime() - boostUntilNanos < 0 ? boostedWorker : worker;
      if (chosen.submit(() -> catchUp(view, current.generation)).get()) {
        indexedVersion = current;
      }
    } catch (RequestException unavailable) {
      // The database is being opened or replaced. Try again at the next poll.
    } catch (ExecutionException e) {
      if (e.getCause() instanceof CorruptStateException damage) {
        onCorruption.accept(damage);
      } else if (!(e.getCause() instanceof StateReplacedException)) {
        throw e;
      }
    }
  }

  /**
   * Performs one round of indexing for the open indexes, using the given view of the data. Returns
   * true if no work remains until the next write.
   */
  private boolean catchUp(StateView view, long viewGeneration) throws IOException {
    hasRoom = !disk.get().full();
    if (viewGeneration != generation) {
      load(view, viewGeneration);
    }
    readChanges(view);
    boolean isDone = true;
    for (ManagedIndex<I> each : List.copyOf(pool.open)) {
      openRequested(view);
      I index = each.index;
      isDone &= !closing && index != null && runStep(each, () -> step(view, each, index));
    }
    openRequested(view);
    if (hasRoom || !pool.isFull()) {
      pool.nextTurn().filter(_ -> makeRoom(false)).ifPresent(next -> open(view, next));
    }
    if (CollectionIndex.isPositionDue(view, savedChanges, savedNanos)) {
      savePositions(() -> openRequested(view));
    }
    return isDone
        && requested.isEmpty()
        && pool.waiting.isEmpty()
        && pool.open.stream().noneMatch(ManagedIndex::isBusy);
  }

  /** Advances an open index, and closes it if it is unused. Returns whether it has no work left. */
  private boolean step(StateView view, ManagedIndex<I> managed, I index) throws IOException {
    index.setHasRoom(hasRoom);
    if (!managed.isAttached) {
      managed.isAttached = index.attach(view, generation);
      return false;
    }
    index.mergeLimit.abortOversized();
    if ((!index.isSweeping() || disk.get().allowsIndexing()) && index.step(view)) {
      poller.wake();
    }
    long now = System.nanoTime();
    if (index.indexedUpTo() >= managed.turnEnd
        && (index.isComplete() || now - managed.openedNanos > TURN_NANOS)) {
      managed.turnEnd = 0;
    }
    if (isCurrent(index) && now - managed.usedNanos > pool.capacity.idleTimeout().toNanos()) {
      close(managed);
      return true;
    }
    return isCurrent(index) && index.isIdle();
  }

  private boolean isCurrent(I index) {
    return index.isComplete() && index.indexedUpTo() >= followed.changes();
  }

  /**
   * Reads new change log records for the manager and all open indexes. A single shared read is
   * cheaper, because most records are key-value changes that no index needs.
   */
  private void readChanges(StateView view) {
    while (!closing) {
      List<I> all =
          pool.open.stream()
              .filter(each -> each.isAttached)
              .map(each -> Objects.requireNonNull(each.index))
              .toList();
      int loading = (int) all.stream().filter(CollectionIndex::isLoading).count();
      all.forEach(index -> index.setLoadingIndexes(loading));
      long next =
          all.stream()
              .mapToLong(CollectionIndex::nextChangeToRead)
              .filter(wanted -> wanted > 0)
              .reduce(followed.changes() + 1, Math::min);
      if (next > view.operations()) {
        return;
      }
      // Without an index, checking every collection is faster than reading a long log.
      boolean isSkipped =
          indexes.isEmpty() && view.operations() - next > CHANGES_PER_COLLECTION * collections;
      List<ChangeRecord> changes =
          isSkipped ? List.of() : view.changeSummaries(next, CHANGE_BATCH_SIZE);
      long first = changes.isEmpty() ? view.operations() + 1 : changes.getFirst().counter();
      if (first > followed.changes() + 1) {
        indexes.values().forEach(each -> enqueue(each, followed.changes()));
        reconcileAll(view);
      }
      if (changes.isEmpty()) {
        return;
      }
      all.forEach(index -> index.onChanges(changes));
      follow(view, changes);
    }
  }

  /** Queues the closed indexes that the changes affect, and reconciles the changed collections. */
  private void follow(StateView view, List<ChangeRecord> changes) {
    var counts = new HashMap<String, Integer>();
    for (ChangeRecord each : changes) {
      Change change = each.change();
      if (each.counter() > followed.changes() && change.hasDocument()) {
        counts.merge(change.getDocument().getCollection(), 1, Integer::sum);
      } else if (each.counter() > followed.changes() && change.hasCollection()) {
        counts.putIfAbsent(change.getCollection().getCollection().getName(), 0);
      }
    }
    for (var each : counts.entrySet()) {
      ManagedIndex<I> managed = byName.get(each.getKey());
      if (managed != null) {
        managed.usedNanos = System.nanoTime();
        managed.backlog.addAndGet(each.getValue());
        enqueue(managed, followed.changes());
      }
      reconcile(view, each.getKey());
    }
    followed = followed.at(view, Math.max(followed.changes(), changes.getLast().counter()));
  }

  /** Lets a closed index wait for a turn, and records where it must resume if it was current. */
  private void enqueue(ManagedIndex<I> managed, long indexedUpTo) {
    if (managed.index == null && pool.waiting.add(managed)) {
      managed.indexedUpTo = indexedUpTo;
    }
  }

  /** An operation on a search index. If it fails, the index is closed and rebuilt. */
  private interface Step {
    boolean run() throws IOException;
  }

  /**
   * Runs an operation on a collection's index and returns its result. If the operation fails,
   * deletes the index, schedules a rebuild and returns false.
   */
  private boolean runStep(ManagedIndex<I> managed, Step step) {
    try {
      I index = managed.index;
      if (index != null && index.isDamaged()) {
        throw new IOException("a search failed to read the index");
      }
      return step.run();
    } catch (StateReplacedException replaced) {
      throw replaced;
    } catch (CorruptStateException damage) {
      onCorruption.accept(damage);
      return false;
    } catch (IOException | RuntimeException e) {
      if (!closing) {
        warn("rebuilding", managed, e);
        long seconds = Math.min(MAX_BACKOFF_SECONDS, (1L << Math.min(++managed.failures, 10)) - 2);
        managed.retry = Deadline.after(Duration.ofSeconds(seconds));
        delete(managed);
        managed.backlog.set(managed.documents);
        enqueue(managed, 0);
      }
      return false;
    }
  }

  /** Finds the collections of newly opened data, and deletes the index files of all others. */
  private void load(StateView view, long viewGeneration) throws IOException {
    List.copyOf(pool.open).forEach(this::close);
    pool.waiting.clear();
    indexes.clear();
    byName.clear();
    reconcileAll(view);
    adoptReceived(viewGeneration);
    deleteAllBut(indexes.values().stream().map(each -> each.directory).collect(Collectors.toSet()));
    generation = viewGeneration;
    savedChanges = 0;
    isStarting = false;
  }

  private void reconcileAll(StateView view) {
    var names = new TreeSet<>(byName.keySet());
    names.addAll(view.read(DocumentQuery::collectionNames));
    collections = names.size();
    names.forEach(name -> reconcile(view, name));
    followed = followed.at(view, view.operations());
  }

  /** Gives a collection an index if it is large enough, and otherwise deletes its index. */
  private void reconcile(StateView view, String name) {
    ManagedIndex<I> managed = byName.get(name);
    int minSize = managed == null ? kind.minSize : kind.minSize / 2;
    T content =
        content(view, name)
            .filter(it -> view.read(data -> it.isAtLeast(data, minSize)))
            .orElse(null);
    if (managed != null && (content == null || !managed.directory.endsWith(content.label()))) {
      byName.remove(name);
      indexes.remove(managed.collection);
      delete(managed);
      managed = null;
    }
    if (content == null) {
      return;
    }
    if (managed == null) {
      managed = new ManagedIndex<>(content, directory.resolve(content.label()));
      byName.put(name, managed);
      indexes.put(managed.collection, managed);
      enqueue(managed, 0);
    }
    managed.documents = content.documents();
    Optional.ofNullable(managed.index).ifPresent(index -> index.update(content));
  }

  private Optional<T> content(StateView view, String name) {
    return view.read(data -> IndexedContent.of(data, name)).stream()
        .filter(kind.content::isInstance)
        .map(kind.content::cast)
        .findAny();
  }

  /**
   * Replaces the local indexes with those received from another node in a full sync, which match
   * the new data more closely. A received index is used only if it records which version of the
   * data it reflects.
   */
  private void adoptReceived(long viewGeneration) throws IOException {
    Map<Long, Path> all = received.all();
    if (all.isEmpty() || state.generation() != viewGeneration) {
      return;
    }
    for (var each : all.entrySet()) {
      ManagedIndex<I> managed = indexes.get(each.getKey());
      Path files = managed == null ? null : managed.directory;
      if (files != null && shouldAdopt(each.getValue(), files)) {
        DurableFiles.deleteTree(files);
        Files.createDirectories(directory);
        Files.move(each.getValue(), files);
        LOG.info("received the {} index of collection {} in a full sync", kind.name, each.getKey());
      } else {
        DurableFiles.deleteTree(each.getValue());
      }
    }
  }

  private boolean shouldAdopt(Path index, Path localIndex) {
    try {
      return !IndexPosition.of(index).isUnknown() || !Files.exists(localIndex);
    } catch (IOException e) {
      LOG.warn("discarding a {} index received in a full sync: {}", kind.name, e.toString());
      return false;
    }
  }

  private void openRequested(StateView view) {
    for (long collection : List.copyOf(requested)) {
      ManagedIndex<I> managed = indexes.get(collection);
      if (managed != null && managed.index == null && managed.retry.isPast()) {
        if (!makeRoom(true)) {
          return;
        }
        open(view, hasRoom ? pool.overdueTurn().orElse(managed) : managed);
        if (managed.index == null) {
          return;
        }
      }
      requested.remove(collection);
    }
  }

  /** Closes an index if the pool is full, and returns whether another one may be opened. */
  private boolean makeRoom(boolean isForSearch) {
    if (pool.isFull()) {
      pool.evictable(isForSearch).ifPresent(this::close);
    }
    return !pool.isFull() && !closing;
  }

  private void open(StateView view, ManagedIndex<I> managed) {
    enqueue(managed, followed.changes());
    runStep(
        managed,
        () -> {
          T content = content(view, managed.name).orElseThrow();
          I index = kind.opener.open(content, managed.directory);
          try {
            index.onDamaged(poller::wake);
            index.mergeLimit.limitTo(() -> disk.get().spareBytes());
            index.update(content);
            index.setHasRoom(hasRoom);
            managed.isAttached = index.attach(view, generation);
            if (managed.isAttached) {
              index.resume(view, managed.indexedUpTo);
            }
          } finally {
            // Searches must not see the index earlier, and one that has failed must be closed.
            pool.add(managed, index, view.operations());
          }
          return true;
        });
  }

  private void deleteAllBut(Set<Path> directories) throws IOException {
    if (Files.isDirectory(directory)) {
      try (var found = Files.list(directory)) {
        for (Path obsolete : found.filter(each -> !directories.contains(each)).toList()) {
          DurableFiles.deleteTree(obsolete);
        }
      }
    }
  }

  private void delete(ManagedIndex<I> managed) {
    close(managed);
    pool.waiting.remove(managed);
    try {
      DurableFiles.deleteTree(managed.directory);
    } catch (IOException e) {
      warn("cannot delete", managed, e);
    }
  }

  /**
   * Records in the largest closed indexes that they are still current. Otherwise they would be
   * swept after a restart or a full sync, once the change log has been trimmed.
   *
   * @param pause runs before each index, because all commits together can take seconds
   */
  private void savePositions(Runnable pause) {
    savedChanges = followed.changes();
    for (ManagedIndex<I> each : largestFirst().limit(pool.capacity.indexes()).toList()) {
      pause.run();
      try {
        boolean isCurrent = each.index == null && !pool.waiting.contains(each);
        if (hasRoom && isCurrent && each.indexedUpTo < followed.changes()) {
          followed.write(each.directory);
          each.indexedUpTo = followed.changes();
        }
      } catch (IOException | RuntimeException e) {
        warn("cannot update", each, e);
      }
    }
    savedNanos = System.nanoTime();
  }

  /** Commits and closes an index if it is open. If it has work left, it waits for another turn. */
  private void close(ManagedIndex<I> managed) {
    I index = managed.index;
    if (index == null) {
      return;
    }
    managed.backlog.set(isCurrent(index) ? 0 : managed.documents - index.progress().documents());
    managed.index = null;
    pool.open.remove(managed);
    try {
      index.close();
      if (!isCurrent(index) || index.isDamaged()) {
        enqueue(managed, index.isDamaged() ? 0 : index.indexedUpTo());
      }
    } catch (IOException | RuntimeException e) {
      warn("cannot close", managed, e);
      enqueue(managed, 0);
    }
  }

  /**
   * Stops indexing and commits all Lucene indexes to disk, so that the next startup can reuse them.
   */
  @Override
  public void close() {
    closing = true;
    poller.close();
    worker.shutdown();
    boostedWorker.shutdown();
    try {
      if (worker.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          && boostedWorker.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        savePositions(() -> {});
        List.copyOf(pool.open).forEach(this::close);
      } else {
        LOG.warn(
            "the {} indexes are still being written at shutdown and will be rebuilt", kind.name);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
