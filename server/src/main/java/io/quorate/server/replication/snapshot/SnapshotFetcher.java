package io.quorate.server.replication.snapshot;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.retry.Backoff;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.replication.snapshot.FileDownload.CorruptFileException;
import io.quorate.server.storage.disk.UsableSpace;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads a snapshot from another node into the group's {@code transfer} directory, ready to be
 * installed.
 *
 * <p>A download resumes at the last byte received after a broken connection or a restart of this
 * process. If the sender restarts and offers a new snapshot, matching files are reused. Corrupted
 * data is downloaded again.
 *
 * <p>One fetch runs at a time, on a dedicated daemon thread. The methods may be called from any
 * thread and do not wait for the download.
 */
public final class SnapshotFetcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetcher.class);

  /** How many times as long as it took to get a snapshot that did not fit the next one waits. */
  private static final int PAUSE_FACTOR = 9;

  private final Path root;
  private final SnapshotDownloadClient source;
  private final TransferConfig config;
  private final LocalFiles localFiles;
  private final Throttle throttle;
  private final UsableSpace usableSpace;
  private final Backoff backoff;

  private final Totals totals;
  private final AtomicLong bytesReceived = new AtomicLong();

  private final AtomicLong retries = new AtomicLong();
  private volatile Optional<String> lastError = Optional.empty();
  private volatile boolean closed;

  /** The log index of the partial download that no fetch is using, or the maximum if none. */
  private volatile long abandonedIndex = Long.MAX_VALUE;

  private final AtomicLong bytesFromNetwork = new AtomicLong();

  /**
   * The ID of the last snapshot in which a downloaded file failed its checksum. Accessed only by
   * the fetch thread.
   */
  private String corruptId = "";

  @GuardedBy("this")
  private @Nullable CompletableFuture<StagedSnapshot> current;

  @GuardedBy("this")
  private @Nullable Thread thread;

  /**
   * This node's statistics of snapshot downloads.
   *
   * @param bytesReceived the bytes received of the current or last snapshot, including those
   *     already on disk when it was resumed
   * @param bytesTotal the size of the current or last snapshot, or 0 if there has been none since
   *     startup
   * @param fullSyncs the number of snapshots fully received since startup
   * @param retries the number of failed attempts since startup
   * @param lastError the error of the most recent failed attempt, or empty if a later one succeeded
   */
  public record TransferStats(
      long bytesReceived,
      long bytesTotal,
      long fullSyncs,
      long retries,
      Optional<String> lastError) {}

  /** The state that a node's fetchers share, so that it outlasts a reopening of its group. */
  public record Totals(
      LongAdder bytes,
      AtomicLong lastSizeBytes,
      AtomicLong fullSyncs,
      AtomicReference<@Nullable Shortage> shortage) {
    public Totals() {
      this(new LongAdder());
    }

    public Totals(LongAdder bytes) {
      this(bytes, new AtomicLong(), new AtomicLong(), new AtomicReference<>());
    }
  }

  /**
   * The last snapshot that did not fit on the disk.
   *
   * @param neededBytes the free space with which it would have fit
   * @param retryAt when to request another snapshot, which may be smaller
   */
  public record Shortage(long neededBytes, Deadline retryAt) {}

  /** Supplies local copies of snapshot files, so that those files need not be downloaded. */
  @FunctionalInterface
  public interface LocalFiles {
    /**
     * Places a complete, verified copy of the file at the target path if one is available, and does
     * nothing otherwise.
     */
    void provide(ManifestFile file, Path target) throws IOException;
  }

  /**
   * Specifies which snapshots the receiver can use.
   *
   * @param accepts tests the position of a snapshot's last log entry
   * @param description describes the oldest acceptable snapshot in error messages
   */
  public record Requirement(Predicate<TermIndex> accepts, String description) {}

  /**
   * Creates a fetcher that counts its downloads in {@code totals}. Creates the {@code transfer}
   * subdirectory if it does not exist.
   */
  public SnapshotFetcher(
      Path directory, SnapshotDownloadClient source, TransferConfig config, Totals totals)
      throws IOException {
    this(
        directory,
        source,
        config,
        (file, target) -> {},
        Throttle.NONE,
        UsableSpace.of(Files.createDirectories(directory)),
        totals);
  }

  /** Creates a fetcher for a backup, which has some of the files already. */
  public SnapshotFetcher(
      Path groupDirectory,
      SnapshotDownloadClient source,
      TransferConfig config,
      LocalFiles localFiles,
      Throttle throttle)
      throws IOException {
    this(
        groupDirectory,
        source,
        config,
        localFiles,
        throttle,
        UsableSpace.of(Files.createDirectories(groupDirectory)),
        new Totals());
  }

  SnapshotFetcher(
      Path groupDirectory,
      SnapshotDownloadClient source,
      TransferConfig config,
      LocalFiles localFiles,
      Throttle throttle,
      UsableSpace usableSpace,
      Totals totals)
      throws IOException {
    this.totals = totals;
    this.root = groupDirectory.resolve("transfer");
    this.source = source;
    this.config = config;
    this.localFiles = localFiles;
    this.throttle = throttle;
    this.usableSpace = usableSpace;
    this.backoff = new Backoff(config.minBackoff(), config.maxBackoff());
    DurableFiles.createDirectories(root);
    findAbandoned();
  }

  /**
   * Downloads a snapshot at or above a log index from one of the given nodes. If a suitable
   * snapshot has already been downloaded, it is returned without contacting any node. If a download
   * is in progress, its future is returned regardless of the arguments, because Ratis repeats its
   * install-snapshot notification.
   *
   * @param addresses the {@code host:port} addresses of the nodes in order of preference; the next
   *     is tried after an attempt that makes no progress
   * @param minimumIndex the lowest acceptable index, which is the leader's first log index minus 1
   * @return a future that fails with the last error after {@link TransferConfig#attempts}
   *     consecutive attempts without progress, or with {@code DISK_FULL} if space is insufficient;
   *     data already received is kept for the next fetch
   */
  public CompletableFuture<StagedSnapshot> fetch(
      List<String> addresses, String groupId, long minimumIndex) {
    return fetch(addresses, groupId, atLeast(minimumIndex));
  }

  /**
   * Fetches a snapshot like {@link #fetch(List, String, long)}, but looks up the sender's address
   * before each attempt.
   *
   * @param address supplies the sender's address; called on the fetch thread
   */
  public CompletableFuture<StagedSnapshot> fetch(
      Supplier<String> address, String groupId, long minimumIndex) {
    return begin(_ -> address.get(), groupId, atLeast(minimumIndex));
  }

  private static Requirement atLeast(long index) {
    return new Requirement(position -> position.index() >= index, "index " + index);
  }

  /**
   * Downloads a snapshot like {@link #fetch(List, String, long)}, but uses a predicate instead of a
   * minimum log index to decide which snapshots are acceptable.
   */
  public CompletableFuture<StagedSnapshot> fetch(
      List<String> addresses, String groupId, Requirement requirement) {
    if (addresses.isEmpty()) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable("no node to fetch a snapshot from"));
    }
    List<String> nodes = List.copyOf(addresses);
    return begin(attempt -> nodes.get(attempt % nodes.size()), groupId, requirement);
  }

  /**
   * Starts a fetch unless one is already in progress.
   *
   * @param nodes maps the number of attempts without progress to the address to try next
   */
  private synchronized CompletableFuture<StagedSnapshot> begin(
      IntFunction<String> nodes, String groupId, Requirement requirement) {
    if (closed) {
      return CompletableFuture.failedFuture(RequestException.unavailable("shutting down"));
    }
    if (current != null && isFetching()) {
      return current.copy();
    }
    CompletableFuture<StagedSnapshot> result = new CompletableFuture<>();
    current = result;
    abandonedIndex = Long.MAX_VALUE;
    thread =
        NodeThreads.platform()
            .name("snapshot-fetch")
            .start(() -> complete(result, nodes, groupId, requirement));
    return result.copy();
  }

  private void complete(
      CompletableFuture<StagedSnapshot> result,
      IntFunction<String> nodes,
      String groupId,
      Requirement requirement) {
    try {
      StagedSnapshot staged;
      try {
        staged = fetchWithRetries(nodes, groupId, requirement);
      } finally {
        findAbandoned();
      }
      result.complete(staged);
    } catch (InterruptedException e) {
      result.completeExceptionally(RequestException.unavailable("shutting down"));
    } catch (Throwable e) {
      FatalErrorHandler.current().check(e);
      // This is the top level of the download thread, so report every failure through the caller's
      // future.
      result.completeExceptionally(e);
    }
  }

  private StagedSnapshot fetchWithRetries(
      IntFunction<String> nodes, String groupId, Requirement requirement)
      throws IOException, InterruptedException {
    Optional<StagedSnapshot> existing =
        staged()
            .filter(staged -> staged.groupId().equals(groupId))
            .filter(staged -> requirement.accepts().test(staged.manifest().position()));
    if (existing.isPresent()) {
      return existing.get();
    }
    awaitSpace();
    int node = 0;
    int failures = 0;
    while (true) {
      String address = nodes.apply(node);
      long before = bytesFromNetwork.get();
      try {
        StagedSnapshot staged = fetchFrom(address, groupId, requirement);
        totals.fullSyncs().incrementAndGet();
        lastError = Optional.empty();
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
        // Do not count the bytes of a corrupt file as progress. Progress resets the retry limit,
        // so the download could otherwise repeat forever.
        boolean progress = bytesFromNetwork.get() > before && !(e instanceof CorruptFileException);
        failures = progress ? 1 : failures + 1;
        LOG.info(
            "fetching a snapshot from {} failed (consecutive failures: {}): {}",
            address,
            failures,
            ExceptionMessages.of(e));
        // A denial is retried once, in case the node had not applied a new grant or token yet.
        boolean denied = isDenial(e) && failures > 1 && nodes.apply(node + 1).equals(address);
        // Retrying cannot help here, but the one backoff keeps callers from looping at full speed.
        boolean unreadable = e instanceof NewerFormatException && failures > 1;
        if (denied || unreadable || failures >= config.attempts()) {
          throw e;
        }
        node = progress ? node : node + 1;
        TimeUnit.NANOSECONDS.sleep(backoff.delay(failures - 1));
      }
    }
  }

  /**
   * Delays the request for a snapshot if the last one did not fit. The sender reads all of its data
   * to create one, and cannot free disk space meanwhile.
   */
  private void awaitSpace() throws IOException, InterruptedException {
    Shortage last = totals.shortage().getAndSet(null);
    while (last != null && !last.retryAt().isPast() && usableSpace.bytes() < last.neededBytes()) {
      Thread.sleep(config.minBackoff());
    }
  }

  private static boolean isDenial(Exception failure) {
    return failure instanceof RequestException e
        && (e.error().getCode() == ErrorCode.UNAUTHENTICATED
            || e.error().getCode() == ErrorCode.PERMISSION_DENIED);
  }

  private StagedSnapshot fetchFrom(String address, String groupId, Requirement requirement)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    Manifest offered = source.open(address, groupId);
    check(address, offered, requirement);
    StagingDirectory staging;
    try {
      staging = prepare(groupId, offered);
    } catch (NoSpaceException e) {
      // The snapshot would keep deleted data on the sender's disk, and would be offered again.
      source.close(address, offered.id());
      long pauseNanos =
          Math.max(config.maxBackoff().toNanos(), PAUSE_FACTOR * (System.nanoTime() - began));
      totals
          .shortage()
          .set(new Shortage(e.neededBytes, Deadline.after(Duration.ofNanos(pauseNanos))));
      throw e;
    }
    Manifest manifest = staging.manifest();
    long present = staging.presentBytes();
    totals.lastSizeBytes().set(manifest.totalBytes());
    bytesReceived.set(present);
    LOG.info(
        "fetching snapshot {} at {} from {}: {} of {} bytes are already present",
        manifest.id(),
        manifest.position(),
        address,
        present,
        manifest.totalBytes());
    download(address, staging);
    StagedSnapshot staged = staging.complete();
    source.close(address, manifest.id());
    return staged;
  }

  /** Opens the staging directory, adds the files that this node has, and checks the free space. */
  private StagingDirectory prepare(String groupId, Manifest offered) throws IOException {
    StagingDirectory staging;
    try {
      staging = StagingDirectory.open(root, groupId, offered);
    } catch (IOException e) {
      // The disk may have no room even for the manifest.
      requireSpace(offered.totalBytes());
      throw e;
    }
    absorbOlderStagings(staging);
    for (ManifestFile file : staging.manifest().files()) {
      if (!staging.isFinished(file)) {
        localFiles.provide(file, staging.finished(file));
      }
    }
    return fitToDisk(staging);
  }

  private void check(String address, Manifest manifest, Requirement requirement)
      throws IOException {
    if (!requirement.accepts().test(manifest.position())) {
      source.close(address, manifest.id());
      throw new IOException(
          "the sender offered a snapshot at %s, but %s or later is required"
              .formatted(manifest.position(), requirement.description()));
    }
    if (manifest.format() > Entry.VERSION) {
      source.close(address, manifest.id());
      throw new NewerFormatException(manifest.format());
    }
  }

  private void download(String address, StagingDirectory staging)
      throws IOException, InterruptedException {
    String id = staging.manifest().id();
    Map<Boolean, List<ManifestFile>> isSmall =
        staging.manifest().files().stream()
            .filter(file -> !staging.isFinished(file))
            .collect(Collectors.partitioningBy(config::isSmall));
    try {
      // The time for a small file is mostly that of its round trip and its fsync.
      download(
          address,
          staging,
          isSmall.getOrDefault(true, List.of()),
          TransferConfig.SMALL_FILES_PER_STREAM);
      download(address, staging, isSmall.getOrDefault(false, List.of()), 1);
    } catch (CorruptFileException e) {
      // A first checksum mismatch may come from a partial download that a local crash damaged. A
      // second one means that the sender's copy is corrupt, so release that snapshot to make the
      // sender create a new one.
      if (id.equals(corruptId)) {
        source.close(address, id);
      }
      corruptId = id;
      throw e;
    }
  }

  /** Downloads files on a number of threads, which have all stopped when this method returns. */
  private void download(
      String address, StagingDirectory staging, List<ManifestFile> files, int threads)
      throws IOException, InterruptedException {
    String id = staging.manifest().id();
    var factory = NodeThreads.platform().name("snapshot-download-", 0).factory();
    try (var executor = Executors.newFixedThreadPool(threads, factory)) {
      var failed = new AtomicBoolean();
      var downloads = new ExecutorCompletionService<ManifestFile>(executor);
      try {
        for (ManifestFile file : files) {
          var _ =
              downloads.submit(() -> {
                // After a failure, the next download would be interrupted and wasted.
                try {
                  if (!failed.get()) {
                    new FileDownload(staging, file, bytes -> onReceived(staging.manifest(), bytes))
                        .run(offset -> source.read(address, id, file.name(), offset));
                  }
                } catch (IOException | RuntimeException e) {
                  failed.set(true);
                  throw e;
                }
                return file;
              });
        }
        for (int i = 0; i < files.size(); i++) {
          downloads.take().get();
        }
      } catch (ExecutionException e) {
        Throwable cause = Objects.requireNonNull(e.getCause());
        Throwables.throwIfUnchecked(cause);
        throw (IOException) cause;
      } finally {
        executor.shutdownNow();
      }
    }
  }

  private void onReceived(Manifest manifest, int bytes) throws IOException {
    bytesFromNetwork.addAndGet(bytes);
    totals.bytes().add(bytes);
    long missing = manifest.totalBytes() - bytesReceived.addAndGet(bytes);
    throttle.acquire(bytes);
    try {
      if (missing > 0) {
        requireSpace(missing);
      }
    } catch (NoSpaceException e) {
      // Other writes have taken the space. The next attempt leaves out the indexes, or gives up.
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Checks that the snapshot fits on the local disk. If space is short, its search index files are
   * left out, because this node can rebuild them.
   */
  private StagingDirectory fitToDisk(StagingDirectory staging) throws IOException {
    Predicate<ManifestFile> isIndex = file -> SearchIndexes.isIndexFile(file.name());
    try {
      requireSpace(staging.manifest().totalBytes() - staging.presentBytes());
      return staging;
    } catch (NoSpaceException e) {
      if (staging.manifest().files().stream().noneMatch(isIndex)) {
        throw e;
      }
      LOG.warn("search indexes will be rebuilt instead of downloaded: {}", e.getMessage());
      return fitToDisk(staging.without(isIndex));
    }
  }

  private void requireSpace(long missingBytes) throws IOException {
    long usable = usableSpace.bytes();
    if (missingBytes + config.spareBytes() > usable) {
      throw new NoSpaceException(
          "the snapshot needs %d more bytes plus a reserve of %d, but the disk of %s has only %d available"
              .formatted(missingBytes, config.spareBytes(), root, usable),
          missingBytes + config.spareBytes());
    }
  }

  /**
   * Returns the newest snapshot that has been fully downloaded but not installed, even if it was
   * downloaded before a restart.
   */
  public Optional<StagedSnapshot> staged() throws IOException {
    Optional<StagingDirectory> newest =
        stagings().stream()
            .filter(StagingDirectory::isComplete)
            .max(Comparator.comparing(staging -> staging.manifest().position()));
    return newest.isPresent() ? Optional.of(newest.get().complete()) : Optional.empty();
  }

  private void findAbandoned() throws IOException {
    abandonedIndex =
        partialStagings().stream()
            .mapToLong(staging -> staging.manifest().position().index())
            .min()
            .orElse(Long.MAX_VALUE);
  }

  /**
   * Returns whether a failed or interrupted fetch has left a part of a snapshot that is not newer
   * than the given applied index, so that nothing will resume it. Never blocks.
   */
  public boolean hasObsoleteDownload(long appliedIndex) {
    return abandonedIndex <= appliedIndex;
  }

  /** Deletes the partial download, unless a fetch is using it. */
  public synchronized void discardPartial() throws IOException {
    if (!closed && !isFetching()) {
      for (StagingDirectory staging : partialStagings()) {
        LOG.info("deleting the incomplete snapshot {}, which is no longer needed", staging.root());
        DurableFiles.deleteTree(staging.root());
      }
      abandonedIndex = Long.MAX_VALUE;
    }
  }

  private List<StagingDirectory> partialStagings() throws IOException {
    return stagings().stream().filter(staging -> !staging.isComplete()).toList();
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
   * Deletes the downloaded snapshots, complete or partial, whose last log position matches the
   * predicate. A download that loses its files starts again.
   */
  public static void discard(Path groupDirectory, Predicate<TermIndex> positionFilter)
      throws IOException {
    Path root = groupDirectory.resolve("transfer");
    if (!Files.isDirectory(root)) {
      return;
    }
    for (Path directory : directories(root)) {
      if (StagingDirectory.find(directory)
          .filter(it -> positionFilter.test(it.manifest().position()))
          .isPresent()) {
        DurableFiles.deleteTree(directory);
      }
    }
  }

  /**
   * Moves reusable files from earlier snapshot downloads into this staging directory, and deletes
   * the rest of those downloads.
   */
  private void absorbOlderStagings(StagingDirectory staging) throws IOException {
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

  /** Returns whether a snapshot download is in progress. */
  public synchronized boolean isFetching() {
    return current != null && !current.isDone();
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Returns the total number of snapshot bytes downloaded. The counter may be shared with other
   * fetchers, and never decreases.
   */
  public long downloadedBytes() {
    return totals.bytes().sum();
  }

  /** Appends the last download error, if there is one, to the reason why this node is behind. */
  public String withLastError(String reason) {
    return reason
        + lastError.map(error -> "; the last full sync attempt failed: " + error).orElse("");
  }

  public TransferStats stats() {
    return new TransferStats(
        bytesReceived.get(),
        totals.lastSizeBytes().get(),
        totals.fullSyncs().get(),
        retries.get(),
        lastError);
  }

  /**
   * Stops any fetch in progress, failing its future with {@code UNAVAILABLE}, and waits for the
   * fetch thread to exit. Data already received is kept.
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

  private static final class NewerFormatException extends IOException {
    private static final long serialVersionUID = 1;

    NewerFormatException(int format) {
      super(
          "the sender offered a snapshot in format %d, but this version supports formats only up to %d; use a version of Quorate that is as new as the sender"
              .formatted(format, Entry.VERSION));
    }
  }

  private static final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1;

    final long neededBytes;

    NoSpaceException(String message, long neededBytes) {
      super(message);
      this.neededBytes = neededBytes;
    }
  }
}
