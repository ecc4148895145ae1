package io.quorate.server.storage.index;

import io.quorate.change.ChangeRecord;
import io.quorate.command.TermIndex;
import io.quorate.document.IndexedContent;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadPriority;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateReplacedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and maintains either the vector indexes or the full-text indexes in the background, with
 * one index for each collection that is large enough. An index that cannot be read or written is
 * deleted and rebuilt. Repeated failures are retried with exponential backoff. No thread is started
 * until there is a collection or an index on disk.
 *
 * @param <T> the type of the indexed content
 */
final class IndexManager<T extends IndexedContent, I extends CollectionIndex<?>>
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexManager.class);

  private static final int CHANGE_BATCH_SIZE = 10_000;

  /** The time from a write to its indexing, and between rounds while work remains. */
  private static final Duration ROUND_DELAY = Duration.ofMillis(50);

  private static final long RECONCILE_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long BOOST_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int MAX_BACKOFF_SECONDS = 60;
  private static final int CLOSE_TIMEOUT_SECONDS = 10;
  private static final int OPEN_TIMEOUT_SECONDS = 2;

  /** Opens an index in a directory, which may be empty. */
  interface Opener<T, I> {
    I open(T content, Path directory) throws IOException;
  }

  /**
   * Describes a kind of index.
   *
   * @param name the name used for threads, directories and messages
   * @param minDocuments the minimum number of documents for which an index is built
   * @param isLowPriority whether indexing runs at low CPU priority until searches {@linkplain
   *     #reportMiss miss} the index
   */
  record Kind<T, I>(
      String name,
      Class<T> content,
      int minDocuments,
      boolean isLowPriority,
      Opener<T, I> opener) {}

  private final Kind<T, I> kind;
  private final Path directory;
  private final SnapshotIndexFiles received;
  private final LocalState state;
  private final BooleanSupplier diskIsFull;
  private final Map<Long, I> indexes = new ConcurrentHashMap<>();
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

  /** Released once the indexes that were on disk at startup have been opened. */
  private final CountDownLatch opened;

  /** The last {@link LocalState#generation} for which index files were looked for. */
  private volatile long checkedGeneration = -1;

  private volatile boolean closing;
  private volatile long boostUntilNanos = System.nanoTime();

  private volatile StateVersion indexedVersion = StateVersion.NONE;

  // The following fields are never accessed concurrently, so they need no lock.

  private boolean isPriorityLowered;
  private long lastReconcileNanos = System.nanoTime() - RECONCILE_INTERVAL_NANOS;
  private final Map<Long, Failure> failures = new HashMap<>();

  private record StateVersion(TermIndex applied, long generation) {
    static final StateVersion NONE = new StateVersion(TermIndex.NONE, -1);
  }

  /**
   * The number of times that a search index has failed, and the earliest time at which it may be
   * rebuilt.
   */
  private record Failure(int count, long untilNanos) {
    static Failure after(@Nullable Failure before) {
      int count = before == null ? 1 : before.count + 1;
      long seconds = Math.min(MAX_BACKOFF_SECONDS, (1L << Math.min(count, 10)) - 2);
      return new Failure(count, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    }

    boolean isRetryDue() {
      return System.nanoTime() - untilNanos >= 0;
    }
  }

  /**
   * Starts managing the indexes of one kind.
   *
   * @param groupDirectory the group's directory, in which this manager uses one subdirectory
   * @param diskIsFull whether the disk is full; no index is rebuilt then, because the remaining
   *     space is reserved for the log
   * @param onCorruption the callback to invoke if the state is found to be corrupt
   */
  IndexManager(
      Kind<T, I> kind,
      Path groupDirectory,
      LocalState state,
      BooleanSupplier diskIsFull,
      Consumer<CorruptStateException> onCorruption) {
    this.kind = kind;
    this.directory = groupDirectory.resolve(kind.name);
    this.received = new SnapshotIndexFiles(groupDirectory, kind.name);
    this.state = state;
    this.diskIsFull = diskIsFull;
    this.onCorruption = onCorruption;
    this.opened = new CountDownLatch(Files.isDirectory(directory) ? 1 : 0);
    this.worker = executor("quorate-" + kind.name + "-indexer");
    this.boostedWorker = executor("quorate-" + kind.name + "-urgent");
    this.poller = new BackgroundTask("quorate-" + kind.name, this::run);
    state.onChange(this::onStateChange);
  }

  private void onStateChange() {
    long generation = state.generation();
    boolean isReplaced = generation != checkedGeneration;
    checkedGeneration = generation;
    // Data without collections may have replaced data that had indexes, which must be deleted.
    if (state.query(Engine::hasHadCollections).orElse(false)
        || (isReplaced && (Files.isDirectory(directory) || received.exists()))) {
      poller.wakeIn(ROUND_DELAY);
    }
  }

  private static ExecutorService executor(String name) {
    return Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
  }

  /**
   * Returns the index of the collection with the given number, or null if it has none. Thread-safe.
   */
  @Nullable I get(long collection) {
    return indexes.get(collection);
  }

  /**
   * Waits until the indexes that were on disk at startup have been opened. Gives up after two
   * seconds, and then no longer waits in later calls. Thread-safe.
   */
  void awaitOpened() {
    if (opened.getCount() == 0) {
      return;
    }
    reportMiss();
    try {
      if (!opened.await(OPEN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        opened.countDown();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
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
    I index = indexes.get(collection);
    return Stream.ofNullable(index)
        .map(
            each ->
                IndexProgress.newBuilder()
                    .setKind(kind.name)
                    .setDocuments(each.progress().documents())
                    .setRemainingMs(each.progress().remaining().toMillis())
                    .build());
  }

  /**
   * Hard-links the files of all indexes into a directory, to be sent to another node. An index that
   * cannot be linked is skipped, and the receiver rebuilds it. Thread-safe.
   *
   * @return the links of each index
   */
  List<List<Path>> link(Path target) {
    var links = new ArrayList<List<Path>>();
    indexes.forEach(
        (collection, index) -> {
          try {
            links.add(index.link(target, SnapshotIndexFiles.name(kind.name, collection, "")));
          } catch (IOException e) {
            // The index may be in the process of closing. Skip it, because the receiving node can
            // rebuild it.
            LOG.warn(
                "cannot include the {} index of collection {} in the snapshot: {}",
                kind.name,
                collection,
                e.toString());
          }
        });
    return links;
  }

  private void run() throws Exception {
    poll();
    if (!isIdle()) {
      poller.wakeIn(ROUND_DELAY);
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
    if (indexes.values().stream().anyMatch(CollectionIndex::isDamaged)) {
      indexedVersion = StateVersion.NONE;
    }
    boolean shouldReconcile = System.nanoTime() - lastReconcileNanos > RECONCILE_INTERVAL_NANOS;
    if (current.equals(indexedVersion) || (indexes.isEmpty() && !shouldReconcile)) {
      return;
    }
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
      boolean isDone =
          chosen.submit(() -> catchUp(view, current.generation, shouldReconcile)).get();
      if (isDone) {
        indexedVersion = current;
      }
    } catch (RequestException unavailable) {
      // The database is being opened or replaced. Try again at the next poll.
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof StateReplacedException)) {
        throw e;
      }
    }
  }

  /**
   * Performs one round of indexing for all indexes, using the given view of the data. Returns true
   * if no work remains until the next write.
   */
  private boolean catchUp(StateView view, long generation, boolean shouldReconcile)
      throws IOException {
    if (shouldReconcile) {
      // Record the time first, so that a failed reconcile() is retried after a second rather than
      // at every poll.
      lastReconcileNanos = System.nanoTime();
    }
    boolean isDone = shouldReconcile && reconcile(view.read(IndexedContent::all), generation);
    var attached = new HashMap<Long, I>();
    indexes.forEach(
        (collection, index) -> {
          if (runStep(collection, () -> index.attach(view, generation))) {
            attached.put(collection, index);
          }
        });
    readChanges(view, attached.values());
    boolean isBusy = false;
    boolean hasRoom = !diskIsFull.getAsBoolean();
    boolean maySweep = hasRoom;
    for (var each : attached.entrySet()) {
      I index = each.getValue();
      if (closing) {
        return true;
      }
      index.setHasRoom(hasRoom);
      // To save memory, let only one index at a time rescan all of its documents.
      if (maySweep || !index.isSweeping()) {
        maySweep &= !index.isSweeping();
        isBusy |= runStep(each.getKey(), () -> index.step(view));
      }
      isDone &= runStep(each.getKey(), index::isIdle);
    }
    if (attached.size() == indexes.size()) {
      opened.countDown();
    }
    if (isBusy) {
      poller.wake();
    }
    return isDone && attached.size() == indexes.size();
  }

  /**
   * Reads new change log records and passes them to all indexes. A single shared read is cheaper,
   * because most records are key-value changes that no index needs.
   */
  private void readChanges(StateView view, Collection<I> all) {
    while (true) {
      long next =
          all.stream()
              .mapToLong(CollectionIndex::nextChangeToRead)
              .filter(wanted -> wanted > 0)
              .min()
              .orElse(Long.MAX_VALUE);
      if (next > view.operations()) {
        return;
      }
      List<ChangeRecord> changes = view.changeSummaries(next, CHANGE_BATCH_SIZE);
      if (changes.isEmpty()) {
        return;
      }
      all.forEach(index -> index.onChanges(changes));
    }
  }

  /** An operation on a search index. If it fails, the index is closed and rebuilt. */
  private interface Step {
    boolean run() throws IOException;
  }

  /**
   * Runs an operation on a collection's index and returns its result. If the operation fails,
   * closes the index, schedules a rebuild and returns false.
   */
  private boolean runStep(long collection, Step step) {
    try {
      I index = indexes.get(collection);
      if (index != null && index.isDamaged()) {
        throw new IOException("a search failed to read the index");
      }
      return step.run();
    } catch (StateReplacedException replaced) {
      throw replaced;
    } catch (CorruptStateException damage) {
      onCorruption.accept(damage);
      return false;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (!closing) {
        LOG.warn(
            "rebuilding the {} index of collection {}: {}", kind.name, collection, e.toString());
        failures.compute(collection, (id, failure) -> Failure.after(failure));
        close(collection);
      }
      return false;
    }
  }

  /**
   * Opens an index for each collection that is large enough, and removes all other indexes.
   *
   * @return false if an index has failed and will be retried later
   */
  private boolean reconcile(List<IndexedContent> all, long generation) throws IOException {
    var wanted = new HashMap<Long, T>();
    for (IndexedContent each : all) {
      int minDocuments =
          indexes.containsKey(each.collection()) ? kind.minDocuments / 2 : kind.minDocuments;
      if (kind.content.isInstance(each) && each.documents() >= minDocuments) {
        wanted.put(each.collection(), kind.content.cast(each));
      }
    }
    adoptReceived(wanted, generation);
    indexes.forEach(
        (collection, index) -> {
          T now = wanted.get(collection);
          if (now == null || !index.content().label().equals(now.label())) {
            close(collection);
          }
        });
    for (T each : wanted.values()) {
      Failure failure = failures.get(each.collection());
      if (!indexes.containsKey(each.collection()) && (failure == null || failure.isRetryDue())) {
        open(each, failure != null);
      }
      I index = indexes.get(each.collection());
      if (index != null) {
        index.update(each);
      }
    }
    deleteAllBut(wanted.values().stream().map(each -> directory.resolve(each.label())).toList());
    return indexes.keySet().containsAll(wanted.keySet());
  }

  /**
   * Replaces the local indexes with those received from another node in a full sync, which match
   * the new data more closely. A received index is used only if it records which version of the
   * data it reflects.
   */
  private void adoptReceived(Map<Long, T> wanted, long generation) throws IOException {
    Map<Long, Path> all = received.all();
    if (all.isEmpty() || state.generation() != generation) {
      return;
    }
    for (var each : all.entrySet()) {
      T content = wanted.get(each.getKey());
      Path files = content == null ? null : directory.resolve(content.label());
      if (files != null && shouldAdopt(each.getValue(), files)) {
        close(each.getKey());
        DurableFiles.deleteTree(files);
        Files.createDirectories(directory);
        Files.move(each.getValue(), files);
        failures.remove(each.getKey());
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

  private void open(T content, boolean rebuild) throws IOException {
    Path files = directory.resolve(content.label());
    if (rebuild) {
      DurableFiles.deleteTree(files);
    }
    runStep(
        content.collection(),
        () -> {
          I index = kind.opener.open(content, files);
          index.onDamaged(poller::wake);
          return indexes.put(content.collection(), index) == null;
        });
  }

  private void deleteAllBut(List<Path> directories) throws IOException {
    if (Files.isDirectory(directory)) {
      try (var found = Files.list(directory)) {
        for (Path obsolete : found.filter(each -> !directories.contains(each)).toList()) {
          DurableFiles.deleteTree(obsolete);
        }
      }
    }
  }

  /**
   * Closes a collection's index. If the index is no longer needed, the next call to {@link
   * #reconcile} deletes its files.
   */
  private void close(long collection) {
    I index = indexes.remove(collection);
    try {
      if (index != null) {
        index.close();
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "cannot close the {} index of collection {}: {}", kind.name, collection, e.toString());
    }
  }

  /**
   * Stops indexing and commits all Lucene indexes to disk, so that the next startup can reuse them.
   */
  @Override
  public void close() {
    closing = true;
    opened.countDown();
    poller.close();
    worker.shutdown();
    boostedWorker.shutdown();
    try {
      if (worker.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          && boostedWorker.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        List.copyOf(indexes.keySet()).forEach(this::close);
      } else {
        LOG.warn(
            "the {} indexes are still being written at shutdown and will be rebuilt", kind.name);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
