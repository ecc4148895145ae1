package io.quorate.server.backup;

import static com.google.common.collect.Comparators.min;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.net.HttpProxy;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.backup.repository.RepositoryLockedException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a backup of this node whenever the cluster's latest backup is older than the configured
 * interval, or the archive needs a base backup.
 *
 * <p>Every node runs a scheduler, without coordination. The nodes use staggered delays, and the
 * leader's is the longest. Usually the first node creates the backup, and the others then find that
 * no backup is due. The work runs on one thread; {@link #status} may be called from any thread.
 */
public final class BackupScheduler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
  private static final Duration MAX_POLL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration NO_BACKUP_REFRESH_INTERVAL = Duration.ofSeconds(10);
  private static final Duration MAX_RETRY_INTERVAL = Duration.ofHours(1);
  private static final Duration REQUESTED_POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_REQUESTED_RETRY_INTERVAL = Duration.ofMinutes(5);
  private static final Duration MAX_DELAY_PER_RANK = Duration.ofMinutes(10);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How often to check that the files of the latest backup still exist. The check is expensive,
   * because it lists all objects in the repository.
   */
  private static final Duration RECHECK_INTERVAL = Duration.ofHours(1);

  final NodeConfig config;
  final Supplier<Optional<NodeState>> nodeStates;
  final Environment environment;

  private final InstantSource clock;
  private final Thread thread = NodeThreads.platform().name("quorate-backup").unstarted(this::run);

  private final AtomicLong failures = new AtomicLong();
  private final Semaphore wake = new Semaphore(0);

  /** The callback of the pending {@link #request}, or null if there is none. */
  private final AtomicReference<@Nullable Runnable> request = new AtomicReference<>();

  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();

  private volatile String error = "";
  private volatile String refusal = "";
  private volatile @Nullable CatalogEntry latest;

  // The following fields need no lock, because only the scheduler thread accesses them.
  private @Nullable BackupStore store;
  private Instant recheckAt = Instant.MIN;
  private Instant notDueAt;

  /**
   * The state of this node that determines whether and when it creates a backup.
   *
   * @param group the group in the node's current epoch
   * @param rank the number of other nodes that get the chance to create a due backup first
   */
  public record NodeState(BackupJob.Source source, GroupSpec group, LocalState state, int rank) {
    /**
     * Returns whether the backup's last log entry is part of this node's log history, which means
     * that the backup contains no writes that were rolled back.
     */
    boolean contains(CatalogEntry backup) {
      EpochHistory history = group.history();
      return backup.groupId().equals(group.groupId())
          && (group.hasTerm(backup.term())
              || (history != null
                  && history.containsEntry(new TermIndex(backup.term(), backup.index()))));
    }
  }

  /**
   * Gives the backup scheduler access to the backup repository and the node. It is an interface so
   * that tests can substitute their own.
   */
  public interface Environment {
    BackupStore open() throws IOException;

    BackupJob.Result run(BackupStore store, BackupJob.Source source, BackupJob.Options options)
        throws IOException, InterruptedException;
  }

  /** Work that must not overlap with a scheduled backup. It handles its own failures. */
  interface Task {
    void run() throws InterruptedException;
  }

  private record Production(NodeConfig config, SnapshotServer snapshots) implements Environment {
    @Override
    public BackupStore open() throws IOException {

      return BackupStore.open(
          config.get(BackupSettings.REPOSITORY),
          BackupStore.keyFile(config),
          ProgressListener.NONE);
    }

    @Override
    public BackupJob.Result run(
        BackupStore store, BackupJob.Source source, BackupJob.Options options)
        throws IOException, InterruptedException {
      try (var node = new LocalSnapshotSource(snapshots)) {
        return new BackupJob(store, node, options, this::reserveBytes).run(source);
      }
    }

    /**
     * Returns the node's reserve for a directory on its data disk. The disk is recognized by its
     * size, because a container sees one file system as several devices.
     */
    private long reserveBytes(Path directory) {
      return directory.toFile().getTotalSpace() == config.dataDir().toFile().getTotalSpace()
          ? config.get(StorageSettings.MIN_FREE_BYTES)
          : TransferConfig.DEFAULT.spareBytes();
    }
  }

  /**
   * Creates a backup scheduler without starting it.
   *
   * @param nodeStates supplies this node's current state, or empty while it has no data to back up
   */
  public BackupScheduler(
      NodeConfig config, SnapshotServer snapshots, Supplier<Optional<NodeState>> nodeStates) {
    this(config, nodeStates, new Production(config, snapshots), InstantSource.system());
  }

  /** Creates a scheduler with another environment and clock, for tests. */
  public BackupScheduler(
      NodeConfig config,
      Supplier<Optional<NodeState>> nodeStates,
      Environment environment,
      InstantSource clock) {
    this.config = config;
    this.nodeStates = nodeStates;
    this.environment = environment;
    this.clock = clock;
    this.notDueAt = clock.instant();
  }

  /**
   * Starts the scheduler thread, which runs until {@link #close}. Does nothing if no repository is
   * configured.
   */
  public void start() {
    if (!config.get(BackupSettings.REPOSITORY).isEmpty()) {
      thread.start();
    }
  }

  /**
   * Returns the backup status as of the last poll, or empty if no repository is configured. Does
   * not block.
   */
  public Optional<BackupStatus> status() {
    if (config.get(BackupSettings.REPOSITORY).isEmpty()) {
      return Optional.empty();
    }
    BackupStatus.Builder status =
        BackupStatus.newBuilder()
            .setRepository(config.get(BackupSettings.REPOSITORY))
            .setIntervalMs(config.get(BackupSettings.INTERVAL).toMillis())
            .setFailures(failures.get())
            .setError(error)
            .setRefusal(refusal);
    CatalogEntry backup = latest;
    if (backup != null) {
      long ageMs = Duration.between(backup.time(), clock.instant()).toMillis();
      status.setLatestId(backup.id()).setAgeMs(Math.max(0, ageMs));
    }
    return Optional.of(status.build());
  }

  /**
   * Returns a node's position in the order in which members attempt a due backup. Members are
   * ordered by name, except that the leader, which is the busiest node, comes last.
   */
  public static int rank(String node, String leader, List<String> members) {
    return node.equals(leader)
        ? members.size()
        : (int)
            members.stream()
                .filter(other -> !other.equals(leader) && other.compareTo(node) < 0)
                .count();
  }

  /**
   * Makes this node create a backup at once, even if none is due, and retry until it succeeds. The
   * backup contains every entry that this node has applied now.
   *
   * @param onCreated runs on the scheduler's thread when the backup is complete
   */
  public void request(Runnable onCreated) {
    request.set(onCreated);
    wake.release();
  }

  public boolean isRequested() {
    return request.get() != null;
  }

  /** Withdraws a {@link #request}. A backup that has already started continues. */
  public void cancelRequest() {
    request.set(null);
  }

  /** Runs a task on the scheduler's thread as soon as possible, and then polls the repository. */
  void execute(Task task) {
    tasks.add(task);
    wake.release();
  }

  private void run() {
    Duration interval = min(config.get(BackupSettings.INTERVAL).dividedBy(20), MAX_POLL_INTERVAL);
    Duration maxRetry = min(config.get(BackupSettings.INTERVAL), MAX_RETRY_INTERVAL);
    Duration pause = interval;
    try {
      while (true) {
        if (awaitWakeup(pause, interval)) {
          pause = REQUESTED_POLL_INTERVAL;
        }
        for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
          task.run();
        }
        // Back off after a failure, because each attempt takes a snapshot of the node and usually
        // fails for the same reason.
        boolean succeeded = poll();
        Duration doubled = pause.multipliedBy(2);
        if (isRequested()) {
          pause = succeeded ? REQUESTED_POLL_INTERVAL : min(doubled, MAX_REQUESTED_RETRY_INTERVAL);
        } else {
          pause = succeeded ? interval : min(doubled, maxRetry);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits for the given time, and keeps the status up to date meanwhile. Otherwise a node that
   * backs off would not know the latest backup when the node that created it fails.
   *
   * @return true if the wait ended early, because there is work or a reason to retry a failed poll
   */
  private boolean awaitWakeup(Duration pause, Duration interval) throws InterruptedException {
    Duration remaining = pause;
    while (true) {
      Duration step =
          min(remaining, latest == null ? min(interval, NO_BACKUP_REFRESH_INTERVAL) : interval);
      if (wake.tryAcquire(step.toMillis(), TimeUnit.MILLISECONDS)) {
        wake.drainPermits();
        return true;
      }
      remaining = remaining.minus(step);
      if (remaining.isZero()) {
        return false;
      }
      if (refresh() && !error.isEmpty()) {
        return true;
      }
    }
  }

  /**
   * Looks up the latest backup without creating one, and returns whether it has found a new one.
   * Failures are left for the next poll to report.
   */
  boolean refresh() {
    try {
      Optional<NodeState> nodeState = nodeStates.get();
      if (nodeState.isEmpty()) {
        return false;
      }
      BackupStore repository = openStore();
      BackupCatalog catalog = repository.catalog();
      if (isRefused(repository, catalog, nodeState.get())) {
        return false;
      }
      repository.requireKey(catalog);
      CatalogEntry found = findLatest(repository, catalog, nodeState.get(), clock.instant());
      boolean isNew = found != null && !found.equals(latest);
      latest = found;
      return isNew;
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot look up the latest backup", e);
      store = null;
      return false;
    }
  }

  /**
   * If a backup is due, creates one and then deletes the expired backups. Returns false on failure.
   */
  public boolean poll() throws InterruptedException {
    try {
      // Read the request first, so that the node's state is at least as recent.
      Runnable requested = request.get();
      Optional<NodeState> nodeState = nodeStates.get();
      if (nodeState.isPresent()) {
        backUpIfDue(nodeState.get(), requested);
      }
      error = "";
    } catch (RepositoryLockedException e) {
      LOG.debug("another process is using the repository", e);
    } catch (IOException | RuntimeException e) {
      error = ExceptionMessages.of(e);
      failures.incrementAndGet();
      // Open the repository again for the next attempt, because the key file may have changed.
      store = null;
      LOG.warn("scheduled backup to {} failed: {}", config.get(BackupSettings.REPOSITORY), error);
      return false;
    }
    return true;
  }

  private BackupStore openStore() throws IOException {
    if (store == null) {
      store = environment.open();
    }
    BackupStore repository = store;
    if (!repository.repository().isInitialized()) {
      refusal = "";
      throw notInitialized(config.get(BackupSettings.REPOSITORY));
    }
    return repository;
  }

  /** Returns whether the repository belongs to another cluster, and updates the status. */
  private boolean isRefused(BackupStore repository, BackupCatalog catalog, NodeState nodeState)
      throws IOException {
    return isRefused(
        RepositoryOwnership.refusal(
            config, repository, catalog, nodeState.group().groupId(), nodeState.state()));
  }

  private boolean isRefused(Optional<String> found) {
    String reason = found.orElse("");
    if (!reason.isEmpty() && !reason.equals(refusal)) {
      LOG.warn("{}", reason);
    }
    refusal = reason;
    return !reason.isEmpty();
  }

  Optional<String> claim(BackupStore repository, BackupCatalog catalog, NodeState nodeState)
      throws IOException {
    return RepositoryOwnership.claim(
        config, repository, catalog, nodeState.group().groupId(), nodeState.state());
  }

  private void backUpIfDue(NodeState nodeState, @Nullable Runnable requested)
      throws IOException, InterruptedException {
    BackupStore repository = openStore();
    BackupCatalog catalog = repository.catalog();
    if (isRefused(repository, catalog, nodeState)) {
      return;
    }
    repository.requireKey(catalog);
    if (!isDue(repository, catalog, nodeState) && requested == null) {
      return;
    }
    if (isRefused(claim(repository, catalog, nodeState))) {
      return;
    }
    BackupJob.Result created = create(repository, nodeState.source());
    latest = created.entry();
    notDueAt = clock.instant();
    if (requested != null && request.compareAndSet(requested, null)) {
      requested.run();
    }
    LOG.info(
        "created backup {} in {}: {} bytes, of which {} were uploaded",
        created.backup().id(),
        config.get(BackupSettings.REPOSITORY),
        created.backup().sizeBytes(),
        created.copiedBytes());
    pingMonitor();
    if (config.get(BackupSettings.RETENTION) > 0) {
      prune(repository, created.backup());
    }
  }

  /** Creates a backup. If that fails, prunes the repository, so that failures do not fill it. */
  private BackupJob.Result create(BackupStore repository, BackupJob.Source source)
      throws IOException, InterruptedException {
    try {
      return environment.run(
          repository, source, BackupJob.Options.scheduled(config.get(BackupSettings.RATE)));
    } catch (RepositoryLockedException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      int keep = config.get(BackupSettings.RETENTION);
      try {
        // A prune would initialize the empty directory that an unmounted disk leaves.
        if (keep > 0
            && !Thread.currentThread().isInterrupted()
            && repository.repository().isInitialized()) {
          repository.pruneScheduled(keep, source.groupId(), null);
        }
      } catch (IOException | RuntimeException pruneFailure) {
        LOG.info("cannot prune after a failed backup: {}", ExceptionMessages.of(pruneFailure));
      }
      throw e;
    }
  }

  public static IOException notInitialized(String repository) {
    return new IOException(
        "%s is not a backup repository; check that the disk is mounted, or initialize it with `quorate backup create %s`"
            .formatted(repository, repository));
  }

  private boolean isDue(BackupStore repository, BackupCatalog catalog, NodeState nodeState)
      throws IOException {
    Instant now = clock.instant();
    CatalogEntry found = findLatest(repository, catalog, nodeState, now);
    latest = found;
    if (found != null
        && now.isBefore(found.time().plus(config.get(BackupSettings.INTERVAL)))
        && !hasWrongTimeline(catalog, nodeState)) {
      notDueAt = now;
      return false;
    }
    Duration delay = min(config.get(BackupSettings.INTERVAL).dividedBy(20), MAX_DELAY_PER_RANK);
    return !now.isBefore(notDueAt.plus(delay.multipliedBy(nodeState.rank())));
  }

  /**
   * Returns the most recent restorable backup whose writes are all part of this node's history, or
   * null if there is none.
   */
  private @Nullable CatalogEntry findLatest(
      BackupStore repository, BackupCatalog catalog, NodeState nodeState, Instant now)
      throws IOException {
    List<CatalogEntry> candidates =
        catalog.backups().stream()
            .filter(nodeState::contains)
            // Ignore backups that are dated in the future, which would postpone the next backup.
            .filter(backup -> !backup.time().isAfter(now))
            .sorted(Comparator.comparing(CatalogEntry::time).reversed())
            .toList();
    for (CatalogEntry backup : candidates) {
      if (backup.equals(latest) && now.isBefore(recheckAt)) {
        return backup;
      }
      if (repository.isRestorable(backup)) {
        recheckAt = now.plus(RECHECK_INTERVAL);
        return backup;
      }
    }
    return null;
  }

  /**
   * Returns whether the repository's record of this cluster's history is out of date, which a new
   * backup would correct. This happens if a forced promotion or a restore was not recorded in the
   * repository. It also happens if a test restore made the running cluster appear to have been
   * replaced.
   */
  private static boolean hasWrongTimeline(BackupCatalog catalog, NodeState nodeState) {
    BackupCatalog.Cluster cluster = catalog.cluster(nodeState.group().groupId()).orElseThrow();
    CatalogEntry head = cluster.head();
    boolean missedEpoch =
        TermHistory.epochOf(head.term()) < nodeState.group().epoch()
            && BackupCatalog.last(catalog.timeline(cluster))
                .filter(backup -> !nodeState.contains(backup))
                .isPresent();
    return missedEpoch || catalog.isReplacedProvisionally(cluster);
  }

  private void prune(BackupStore repository, BackupManifest created) throws IOException {
    List<String> unreadable;
    try {
      unreadable =
          repository.pruneScheduled(config.get(BackupSettings.RETENTION), created).unreadable();
    } catch (RepositoryLockedException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw new IOException(
          "backup %s succeeded, but pruning failed: %s"
              .formatted(created.id(), ExceptionMessages.of(e)),
          e);
    }
    if (!unreadable.isEmpty()) {
      LOG.warn(
          "{} has backups that this node cannot read and does not prune: {}; remove them with"
              + " `quorate backup prune --unreadable`",
          config.get(BackupSettings.REPOSITORY),
          String.join(", ", unreadable));
    }
  }

  /**
   * Requests {@code backup.ping_url} to tell an external monitor that a backup succeeded. A failed
   * request is only logged.
   */
  private void pingMonitor() throws InterruptedException {
    if (config.get(BackupSettings.PING_URL).isEmpty()) {
      return;
    }
    try (HttpClient client =
        HttpClient.newBuilder().proxy(HttpProxy.SELECTOR).connectTimeout(REPORT_TIMEOUT).build()) {
      URI url = URI.create(config.get(BackupSettings.PING_URL));
      HttpRequest.Builder request = HttpRequest.newBuilder(url).timeout(REPORT_TIMEOUT);
      HttpProxy.of(url, System.getenv()).ifPresent(proxy -> proxy.authorize(request::setHeader));
      int status = client.send(request.build(), BodyHandlers.discarding()).statusCode();
      if (status >= 400) {
        LOG.warn("the backup succeeded, but backup.ping_url returned status {}", status);
      }
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn(
          "the backup succeeded, but calling backup.ping_url failed: {}",
          e.toString().replace(config.get(BackupSettings.PING_URL), "(hidden)"));
    }
  }

  /** Aborts a running backup, and waits for it to release the repository's lock. */
  @Override
  public void close() {
    thread.interrupt();
    if (thread.isAlive()) {
      Uninterruptibles.joinUninterruptibly(thread, CLOSE_TIMEOUT);
    }
  }

  /**
   * Reads a snapshot of this node's own data for one scheduled backup. It opens no connection, so
   * it needs no credentials and ignores addresses. Thread-safe.
   */
  private static final class LocalSnapshotSource implements SnapshotDownloadClient, AutoCloseable {
    private final SnapshotServer snapshots;
    private final SnapshotRequester requester = SnapshotRequester.newBackup();
    private volatile String lastSnapshot = "";

    LocalSnapshotSource(SnapshotServer snapshots) {
      this.snapshots = snapshots;
    }

    @Override
    public Manifest open(String address, String groupId) throws IOException {
      Manifest manifest = snapshots.open(groupId, requester);
      lastSnapshot = manifest.id();
      return manifest;
    }

    @Override
    public ChunkStream read(String address, String snapshotId, String file, long offset)
        throws IOException {
      return snapshots.read(snapshotId, file, offset);
    }

    @Override
    public void close(String address, String snapshotId) {
      snapshots.close(snapshotId);
    }

    /** Releases the last snapshot, even if the backup did not finish. */
    @Override
    public void close() {
      snapshots.close(lastSnapshot);
    }
  }
}
