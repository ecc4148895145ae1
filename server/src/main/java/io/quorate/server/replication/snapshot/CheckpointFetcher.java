package io.quorate.server.replication.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.storage.disk.UsableSpace;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a checkpoint of another node into {@code transfer} in the group's folder, ready to be
 * installed. Survives broken connections (goes on at the byte reached), a restart of this process
 * (what is on disk counts), a restart of the sender (a new checkpoint, of which the files already
 * here are kept) and flipped bits (fetched again). One fetch at a time, on a daemon thread of its
 * own; the methods may be called from any thread and do not block.
 */
public final class CheckpointFetcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointFetcher.class);

  private final Path root;
  private final CheckpointSource source;
  private final TransferConfig config;
  private final Stock stock;
  private final UsableSpace usableSpace;
  private final Backoff backoff;

  private final LongAdder downloadedBytes;
  private final AtomicLong bytesReceived = new AtomicLong();
  private final AtomicLong bytesTotal = new AtomicLong();
  private final AtomicLong fullSyncs = new AtomicLong();
  private final AtomicLong retries = new AtomicLong();
  private volatile Optional<String> lastError = Optional.empty();
  private volatile boolean closed;

  /** Only touched by the fetch threads, of which there is one at a time. */
  private long bytesFromNetwork;

  /** The checkpoint of the last file that came damaged. Only touched by the fetch threads. */
  private String corruptId = "";

  @GuardedBy("this")
  private @Nullable CompletableFuture<StagedCheckpoint> current;

  @GuardedBy("this")
  private @Nullable Thread thread;

  /** What the receiver has already, from elsewhere. */
  @FunctionalInterface
  public interface Stock {
    /** Puts the file at this path, whole and verified, if it has it: then nobody sends it. */
    void provide(ManifestFile file, Path target) throws IOException;
  }

  /**
   * Which checkpoints are of use.
   *
   * @param fits by their last entry
   * @param name the first of them, for messages
   */
  public record Wanted(Predicate<TermIndex> fits, String name) {}

  /** Creates {@code folder/transfer} when it is absent. */
  public CheckpointFetcher(Path folder, CheckpointSource source, TransferConfig config)
      throws IOException {
    this(folder, source, config, new LongAdder());
  }

  /** Creates a fetcher that adds every byte it downloads to {@code downloadedBytes}. */
  public CheckpointFetcher(
      Path directory, CheckpointSource source, TransferConfig config, LongAdder downloadedBytes)
      throws IOException {
    this(
        directory,
        source,
        config,
        (file, target) -> {},
        UsableSpace.of(Files.createDirectories(directory)),
        downloadedBytes);
  }

  public CheckpointFetcher(Path folder, CheckpointSource source, TransferConfig config, Stock stock)
      throws IOException {
    this(
        folder,
        source,
        config,
        stock,
        UsableSpace.of(Files.createDirectories(folder)),
        new LongAdder());
  }

  CheckpointFetcher(
      Path folder,
      CheckpointSource source,
      TransferConfig config,
      Stock stock,
      UsableSpace usableSpace,
      LongAdder downloadedBytes)
      throws IOException {
    this.downloadedBytes = downloadedBytes;
    this.root = folder.resolve("transfer");
    this.source = source;
    this.config = config;
    this.stock = stock;
    this.usableSpace = usableSpace;
    this.backoff = new Backoff(config.minBackoff(), config.maxBackoff());
    DurableFiles.createDirectories(root);
  }

  /**
   * Fetches a checkpoint of the group at or above an index from one of the nodes. A complete one
   * that is already here is taken without asking. While a fetch is under way its future is
   * returned, whatever the arguments: Ratis repeats its notification.
   *
   * @param addresses host:port of nodes, best first; the next one is tried when one does not get us
   *     on
   * @param minimumIndex the lowest that is of use: the leader's first log index − 1
   * @return fails with the last error after {@link TransferConfig#attempts} in a row without
   *     progress, at once with DISK_FULL when there is not enough space; what was received stays
   *     for the next fetch
   */
  public CompletableFuture<StagedCheckpoint> fetch(
      List<String> addresses, String groupId, long minimumIndex) {
    return fetch(addresses, groupId, atLeast(minimumIndex));
  }

  /**
   * As {@link #fetch(List, String, long)}, from the node that is named at each attempt.
   *
   * @param address called on the fetch's thread
   */
  public CompletableFuture<StagedCheckpoint> fetch(
      Supplier<String> address, String groupId, long minimumIndex) {
    return begin(_ -> address.get(), groupId, atLeast(minimumIndex));
  }

  private static Wanted atLeast(long index) {
    return new Wanted(position -> position.index() >= index, "one at " + index);
  }

  /**
   * As {@link #fetch(List, String, long)}, where the index does not tell whether a checkpoint is of
   * use.
   */
  public CompletableFuture<StagedCheckpoint> fetch(
      List<String> addresses, String groupId, Wanted wanted) {
    if (addresses.isEmpty()) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable("no node to fetch a checkpoint from"));
    }
    List<String> nodes = List.copyOf(addresses);
    return begin(turn -> nodes.get(turn % nodes.size()), groupId, wanted);
  }

  /**
   * @param nodes the address to try, by the number of attempts that brought nothing
   */
  private synchronized CompletableFuture<StagedCheckpoint> begin(
      IntFunction<String> nodes, String groupId, Wanted wanted) {
    if (closed) {
      return CompletableFuture.failedFuture(RequestException.unavailable("shutting down"));
    }
    if (current != null && isFetching()) {
      return current.copy();
    }
    CompletableFuture<StagedCheckpoint> result = new CompletableFuture<>();
    current = result;
    thread =
        NodeThreads.platform()
            .name("checkpoint-fetch")
            .start(() -> complete(result, nodes, groupId, wanted));
    return result.copy();
  }

  private void complete(
      CompletableFuture<StagedCheckpoint> result,
      IntFunction<String> nodes,
      String groupId,
      Wanted wanted) {
    try {
      result.complete(fetchWithRetries(nodes, groupId, wanted));
    } catch (InterruptedException e) {
      result.completeExceptionally(RequestException.unavailable("shutting down"));
    } catch (Throwable e) {
      FatalErrorHandler.current().check(e);
      // The top of our own thread: whoever waits must hear of everything.
      result.completeExceptionally(e);
    }
  }

  private StagedCheckpoint fetchWithRetries(
      IntFunction<String> nodes, String groupId, Wanted wanted)
      throws IOException, InterruptedException {
    Optional<StagedCheckpoint> here =
        staged()
            .filter(staged -> staged.groupId().equals(groupId))
            .filter(staged -> wanted.fits().test(staged.manifest().position()));
    if (here.isPresent()) {
      return here.get();
    }
    int node = 0;
    int failures = 0;
    while (true) {
      String address = nodes.apply(node);
      long before = bytesFromNetwork;
      try {
        StagedCheckpoint staged = fetchFrom(address, groupId, wanted);
        fullSyncs.incrementAndGet();
        return staged;
      } catch (NoSpaceException e) {
        lastError = Optional.of(message(e));
        throw RequestException.of(ErrorCode.DISK_FULL, Outcome.NOT_APPLIED, message(e));
      } catch (IOException | RequestException e) {
        if (closed) {
          throw RequestException.unavailable("shutting down");
        }
        lastError = Optional.of(address + ": " + message(e));
        retries.incrementAndGet();
        // A damaged file comes with any number of new bytes and gets us nowhere.
        boolean progress = bytesFromNetwork > before && !(e instanceof CorruptFileException);
        failures = progress ? 1 : failures + 1;
        LOG.info("fetching a checkpoint from {} failed ({} in a row)", address, failures, e);
        if (failures >= config.attempts()) {
          throw e;
        }
        node = progress ? node : node + 1;
        TimeUnit.NANOSECONDS.sleep(backoff.after(failures).toNanos());
      }
    }
  }

  private StagedCheckpoint fetchFrom(String address, String groupId, Wanted wanted)
      throws IOException {
    Manifest offered = source.open(address, groupId);
    check(address, offered, wanted);
    StagingDirectory staging = StagingDirectory.open(root, groupId, offered);
    takeOver(staging);
    for (ManifestFile file : staging.manifest().files()) {
      if (!staging.isFinished(file)) {
        stock.provide(file, staging.finished(file));
      }
    }
    staging = fitting(staging);
    Manifest manifest = staging.manifest();
    long present = staging.presentBytes();
    bytesTotal.set(manifest.totalBytes());
    bytesReceived.set(present);
    LOG.info(
        "fetching checkpoint {} at {} from {}: {} of {} bytes are here",
        manifest.id(),
        manifest.position(),
        address,
        present,
        manifest.totalBytes());
    for (ManifestFile file : manifest.files()) {
      if (!staging.isFinished(file)) {
        download(address, staging, file);
      }
    }
    StagedCheckpoint staged = staging.complete();
    source.close(address, manifest.id());
    return staged;
  }

  private void check(String address, Manifest manifest, Wanted wanted) throws IOException {
    if (!wanted.fits().test(manifest.position())) {
      source.close(address, manifest.id());
      throw new IOException(
          "offers a checkpoint at %s, needed is %s or later"
              .formatted(manifest.position(), wanted.name()));
    }
    if (manifest.format() > StateCheckpoints.FORMAT) {
      source.close(address, manifest.id());
      throw new IOException(
          "offers a checkpoint in format %d, this program knows formats up to %d"
              .formatted(manifest.format(), StateCheckpoints.FORMAT));
    }
  }

  private void download(String address, StagingDirectory staging, ManifestFile file)
      throws IOException {
    String id = staging.manifest().id();
    try {
      new FileDownload(staging, file, this::received)
          .run(offset -> source.read(address, id, file.name(), offset));
    } catch (CorruptFileException e) {
      // Once may be what a crash left of the first part here. Twice is the sender's copy: ask it
      // for a new one.
      if (id.equals(corruptId)) {
        source.close(address, id);
      }
      corruptId = id;
      throw e;
    }
  }

  private void received(int bytes) {
    bytesFromNetwork += bytes;
    downloadedBytes.add(bytes);
    bytesReceived.addAndGet(bytes);
  }

  /** Without the indexes where the disk has no room for them: this node can make them anew. */
  private StagingDirectory fitting(StagingDirectory staging) throws IOException {
    Predicate<ManifestFile> isIndex = file -> SearchIndexes.isFile(file.name());
    StagingDirectory fitting = staging;
    Optional<String> missing = missingSpace(fitting);
    if (missing.isPresent() && staging.manifest().files().stream().anyMatch(isIndex)) {
      LOG.warn("indexes are not fetched but made anew: {}", missing.get());
      fitting = staging.without(isIndex);
      missing = missingSpace(fitting);
    }
    if (missing.isPresent()) {
      throw new NoSpaceException(missing.get());
    }
    return fitting;
  }

  private Optional<String> missingSpace(StagingDirectory staging) throws IOException {
    long missing = staging.manifest().totalBytes() - staging.presentBytes();
    long usable = usableSpace.bytes();
    return missing + config.spareBytes() <= usable
        ? Optional.empty()
        : Optional.of(
            "the checkpoint needs %d more bytes and %d to spare, the disk of %s has %d left"
                .formatted(missing, config.spareBytes(), root, usable));
  }

  /**
   * A complete checkpoint that was received and not installed yet, by this process or an earlier
   * one; the newest.
   */
  public Optional<StagedCheckpoint> staged() throws IOException {
    Optional<StagingDirectory> newest =
        stagings().stream()
            .filter(StagingDirectory::isComplete)
            .max(Comparator.comparing(staging -> staging.manifest().position()));
    return newest.isPresent() ? Optional.of(newest.get().complete()) : Optional.empty();
  }

  private List<StagingDirectory> stagings() throws IOException {
    return directories(root).stream()
        .map(StagingDirectory::find)
        .flatMap(Optional::stream)
        .toList();
  }

  private static List<Path> directories(Path root) throws IOException {
    try (Stream<Path> directories = Files.list(root)) {
      return directories.toList();
    }
  }

  /**
   * Deletes what has come in of checkpoints that end so. Call it before there is a fetcher for the
   * folder.
   */
  public static void discard(Path folder, Predicate<TermIndex> ends) throws IOException {
    Path root = folder.resolve("transfer");
    if (!Files.isDirectory(root)) {
      return;
    }
    for (Path directory : directories(root)) {
      if (StagingDirectory.find(directory)
          .filter(it -> ends.test(it.manifest().position()))
          .isPresent()) {
        DurableFiles.deleteTree(directory);
      }
    }
  }

  /** Makes this staging the only one; what it shares with the others becomes its own. */
  private void takeOver(StagingDirectory staging) throws IOException {
    for (Path directory : directories(root)) {
      if (!directory.equals(staging.root())) {
        Optional<StagingDirectory> older = StagingDirectory.find(directory);
        if (older.isPresent()) {
          staging.adopt(older.get());
        }
        DurableFiles.deleteTree(directory);
      }
    }
  }

  /** Whether a checkpoint is on its way in. */
  public synchronized boolean isFetching() {
    return current != null && !current.isDone();
  }

  /** Whether it will fetch nothing any more. */
  public boolean isClosed() {
    return closed;
  }

  /**
   * Returns the bytes downloaded by all fetchers that share this one's counter; never decreases.
   */
  public long downloadedBytes() {
    return downloadedBytes.sum();
  }

  public TransferStats stats() {
    return new TransferStats(
        bytesReceived.get(), bytesTotal.get(), fullSyncs.get(), retries.get(), lastError);
  }

  /**
   * Stops a fetch under way, whose future fails with UNAVAILABLE, and waits for its thread. What
   * was received stays.
   */
  @Override
  public void close() {
    closed = true;
    Thread running;
    synchronized (this) {
      running = thread;
    }
    if (running == null) {
      return;
    }
    running.interrupt();
    try {
      running.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static String message(Exception e) {
    return Objects.requireNonNullElse(e.getMessage(), e.toString());
  }

  private static final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1;

    NoSpaceException(String message) {
      super(message);
    }
  }
}
