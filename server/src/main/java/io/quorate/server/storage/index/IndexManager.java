package io.quorate.server.storage.index;

import io.quorate.change.ChangeRecord;
import io.quorate.command.TermIndex;
import io.quorate.document.IndexedContent;
import io.quorate.engine.View;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.Niceness;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.storage.state.StateAccess;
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
 * The indexes of one kind of content, one for each collection that has enough of it, made and kept
 * by one thread. One that cannot be read or written is deleted and made anew: at once, then after
 * longer and longer pauses.
 *
 * @param <T> the content
 */
final class IndexManager<T extends IndexedContent, I extends CollectionIndex<?>>
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexManager.class);

  private static final int CHANGES = 10_000;
  private static final Duration LOOK = Duration.ofMillis(50);
  private static final long LIST_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long HURRY_NANOS = Duration.ofSeconds(5).toNanos();
  private static final int LONGEST_PAUSE_S = 60;
  private static final int PATIENCE_S = 10;

  /** Opens an index, whose folder may be empty. */
  interface Opener<T, I> {
    I open(T content, Path folder) throws IOException;
  }

  /**
   * What is kept.
   *
   * @param name for threads and messages
   * @param least documents for which an index is worth it
   * @param isPatient others get the processors first, until searches {@linkplain #miss miss} it
   */
  record Kind<T, I>(
      String name, Class<T> content, int least, boolean isPatient, Opener<T, I> opener) {}

  private final Kind<T, I> kind;
  private final Path folder;
  private final ReceivedIndexes received;
  private final StateAccess state;
  private final BooleanSupplier diskIsFull;
  private final Map<Long, I> indexes = new ConcurrentHashMap<>();
  private final Consumer<CorruptStateException> corrupt;

  /** Takes the states: with what it holds meanwhile nobody must wait for a slow thread. */
  private final PeriodicTask thread;

  /** Does the work, with what others leave of the processors. */
  private final ExecutorService worker;

  /** Does it instead while searches miss an index: a thread cannot get its priority back. */
  private final ExecutorService hurrier;

  private volatile boolean closing;
  private volatile long hurriesUntilNanos = System.nanoTime();

  // Only touched by one thread at a time.
  private Seen seen = new Seen(TermIndex.NONE, -1);
  private boolean isLowered;
  private long listedNanos = System.nanoTime() - LIST_NANOS;
  private final Map<Long, Failure> failures = new HashMap<>();

  private record Seen(TermIndex applied, long generation) {}

  /** How often an index has failed, and when to try again. */
  private record Failure(int count, long untilNanos) {
    static Failure after(@Nullable Failure before) {
      int count = before == null ? 1 : before.count + 1;
      long seconds = Math.min(LONGEST_PAUSE_S, (1L << Math.min(count, 10)) - 2);
      return new Failure(count, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    }

    boolean isOver() {
      return System.nanoTime() - untilNanos >= 0;
    }
  }

  /**
   * @param group its folder, in which one is this keeper's
   * @param diskIsFull then no index is made anew, as it would take the room that is kept for the
   *     log
   * @param corrupt told when the state is found to be damaged
   */
  IndexManager(
      Kind<T, I> kind,
      Path group,
      StateAccess state,
      BooleanSupplier diskIsFull,
      Consumer<CorruptStateException> corrupt) {
    this.kind = kind;
    this.folder = group.resolve(kind.name);
    this.received = new ReceivedIndexes(group, kind.name);
    this.state = state;
    this.diskIsFull = diskIsFull;
    this.corrupt = corrupt;
    this.worker = executor("quorate-" + kind.name + "-work");
    this.hurrier = executor("quorate-" + kind.name + "-hurry");
    this.thread = new PeriodicTask("quorate-" + kind.name, LOOK, this::look);
  }

  private static ExecutorService executor(String name) {
    return Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
  }

  /** Of a collection, by its number. Any thread. */
  @Nullable I get(long collection) {
    return indexes.get(collection);
  }

  /**
   * A search has done much of an index's work itself. Many such would leave nothing of the
   * processors to the worker, and so go on for ever. Any thread.
   */
  void miss() {
    hurriesUntilNanos = System.nanoTime() + HURRY_NANOS;
  }

  /** Of a collection; empty = there is no index. Any thread. */
  Stream<IndexProgress> progress(long collection) {
    I index = indexes.get(collection);
    return Stream.ofNullable(index)
        .map(
            each ->
                IndexProgress.newBuilder()
                    .setContent(kind.name)
                    .setDocuments(each.progress().documents())
                    .setRemainingMs(each.progress().remaining().toMillis())
                    .build());
  }

  /**
   * Links the files of all indexes into a folder, for another node. One that cannot be linked is
   * left out: it is made anew there. Any thread.
   *
   * @return the links of each index
   */
  List<List<Path>> link(Path into) {
    var links = new ArrayList<List<Path>>();
    indexes.forEach(
        (collection, index) -> {
          try {
            links.add(index.link(into, ReceivedIndexes.name(kind.name, collection, "")));
          } catch (IOException e) { // it is just being closed, say
            LOG.warn("the index of {} {} is not sent: {}", kind.name, collection, e.toString());
          }
        });
    return links;
  }

  private void look() throws Exception {
    var current = new Seen(state.applied(), state.generation()); // before the view
    boolean isDamaged = indexes.values().stream().anyMatch(CollectionIndex::isDamaged);
    boolean isToList = System.nanoTime() - listedNanos > LIST_NANOS;
    if ((current.equals(seen) && !isDamaged) || (indexes.isEmpty() && !isToList)) {
      return;
    }
    if (kind.isPatient && !isLowered && !indexes.isEmpty()) { // most nodes never have an index
      worker.execute(Niceness::lower);
      isLowered = true;
    }
    try (View view = state.view()) {
      if (state.generation() != current.generation) {
        return; // nobody knows of which one the view is
      }
      ExecutorService chosen = System.nanoTime() - hurriesUntilNanos < 0 ? hurrier : worker;
      boolean isDone = chosen.submit(() -> follow(view, current.generation, isToList)).get();
      if (isDone) {
        seen = current;
      }
    } catch (RequestException notNow) {
      // The state is being opened or replaced.
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof StateReplacedException)) {
        throw e;
      }
    }
  }

  /** True when nothing is left to do before the state changes. */
  private boolean follow(View view, long generation, boolean isToList) throws IOException {
    if (isToList) {
      listedNanos = System.nanoTime(); // also when that fails: it is tried a second later
    }
    boolean isDone = isToList && list(view.read(IndexedContent::all), generation);
    var met = new HashMap<Long, I>();
    indexes.forEach(
        (collection, index) -> {
          if (tries(collection, () -> index.meet(view, generation))) {
            met.put(collection, index);
          }
        });
    read(view, met.values());
    boolean isBusy = false;
    boolean hasRoom = !diskIsFull.getAsBoolean();
    boolean maySweep = hasRoom;
    for (var each : met.entrySet()) {
      I index = each.getValue();
      if (closing) {
        return true;
      }
      index.room(hasRoom);
      if (maySweep || !index.isSweeping()) { // one after the other: it takes memory
        maySweep &= !index.isSweeping();
        isBusy |= tries(each.getKey(), () -> index.goOn(view));
      }
      isDone &= tries(each.getKey(), index::isIdle);
    }
    if (isBusy) {
      thread.wake();
    }
    return isDone && met.size() == indexes.size();
  }

  /** Shows the changes to all indexes together: most are of keys. */
  private void read(View view, Collection<I> all) {
    while (true) {
      long next =
          all.stream()
              .mapToLong(CollectionIndex::wanted)
              .filter(wanted -> wanted > 0)
              .min()
              .orElse(Long.MAX_VALUE);
      if (next > view.operations()) {
        return;
      }
      List<ChangeRecord> changes = view.changeSummaries(next, CHANGES);
      if (changes.isEmpty()) {
        return;
      }
      all.forEach(index -> index.see(changes));
    }
  }

  /** Something that an index does. */
  private interface Step {
    boolean run() throws IOException;
  }

  /** False also when it failed, and the index is gone. */
  private boolean tries(long collection, Step step) {
    try {
      I index = indexes.get(collection);
      if (index != null && index.isDamaged()) {
        throw new IOException("a search could not read it");
      }
      return step.run();
    } catch (StateReplacedException replaced) {
      throw replaced;
    } catch (CorruptStateException damage) {
      corrupt.accept(damage);
      return false;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (!closing) {
        LOG.warn("the index of {} {} is made anew: {}", kind.name, collection, e.toString());
        failures.compute(collection, (id, failure) -> Failure.after(failure));
        close(collection);
      }
      return false;
    }
  }

  /**
   * Has an index of all content that is worth it, and no other.
   *
   * @return false when one has failed and is tried again later
   */
  private boolean list(List<IndexedContent> all, long generation) throws IOException {
    var wanted = new HashMap<Long, T>();
    for (IndexedContent each : all) {
      int least = indexes.containsKey(each.collection()) ? kind.least / 2 : kind.least;
      if (kind.content.isInstance(each) && each.documents() >= least) {
        wanted.put(each.collection(), kind.content.cast(each));
      }
    }
    takeReceived(wanted, generation);
    indexes.forEach(
        (collection, index) -> {
          T now = wanted.get(collection);
          if (now == null || !index.content().label().equals(now.label())) {
            close(collection);
          }
        });
    for (T each : wanted.values()) {
      Failure failure = failures.get(each.collection());
      if (!indexes.containsKey(each.collection()) && (failure == null || failure.isOver())) {
        open(each, failure != null);
      }
      I index = indexes.get(each.collection());
      if (index != null) {
        index.documents(each.documents());
      }
    }
    deleteAllBut(wanted.values().stream().map(each -> folder.resolve(each.label())).toList());
    return indexes.keySet().containsAll(wanted.keySet());
  }

  /** What has come with the state is nearer to it than what this node had, if it has a mark. */
  private void takeReceived(Map<Long, T> wanted, long generation) throws IOException {
    Map<Long, Path> all = received.all();
    if (all.isEmpty() || state.generation() != generation) {
      return; // they came while the state was closed, and are for the next one
    }
    for (var each : all.entrySet()) {
      T content = wanted.get(each.getKey());
      Path files = content == null ? null : folder.resolve(content.label());
      if (files != null && isToTake(each.getValue(), files)) {
        close(each.getKey());
        DurableFiles.deleteTree(files);
        Files.createDirectories(folder);
        Files.move(each.getValue(), files);
        failures.remove(each.getKey());
        LOG.info("received the index of {} {} with the state", kind.name, each.getKey());
      } else {
        DurableFiles.deleteTree(each.getValue());
      }
    }
  }

  private boolean isToTake(Path index, Path instead) {
    try {
      return !IndexPosition.of(index).isUnknown() || !Files.exists(instead);
    } catch (IOException e) {
      LOG.warn("an index of {} that came with the state is not taken: {}", kind.name, e.toString());
      return false;
    }
  }

  private void open(T content, boolean anew) throws IOException {
    Path files = folder.resolve(content.label());
    if (anew) {
      DurableFiles.deleteTree(files);
    }
    tries(
        content.collection(),
        () -> indexes.put(content.collection(), kind.opener.open(content, files)) == null);
  }

  private void deleteAllBut(List<Path> folders) throws IOException {
    if (Files.isDirectory(folder)) {
      try (var found = Files.list(folder)) {
        for (Path left : found.filter(each -> !folders.contains(each)).toList()) {
          DurableFiles.deleteTree(left);
        }
      }
    }
  }

  /** Its files are deleted with the next list, if it is not wanted then. */
  private void close(long collection) {
    I index = indexes.remove(collection);
    try {
      if (index != null) {
        index.close();
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("the index of {} {} was not closed: {}", kind.name, collection, e.toString());
    }
  }

  /** Keeps what the indexes have for the next start. */
  @Override
  public void close() {
    closing = true;
    thread.close();
    worker.shutdown();
    hurrier.shutdown();
    try {
      if (worker.awaitTermination(PATIENCE_S, TimeUnit.SECONDS)
          && hurrier.awaitTermination(PATIENCE_S, TimeUnit.SECONDS)) {
        List.copyOf(indexes.keySet()).forEach(this::close);
      } else {
        LOG.warn("indexes of {} are still being written and are made anew", kind.name);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
