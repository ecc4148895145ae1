package io.quorate.server.backup;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.transport.peer.BackupSource;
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
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up this node when the latest backup on its cluster's timeline is older than the interval.
 *
 * <p>Every node runs a schedule, without coordination: each waits longer than the one ranked before
 * it, the leader longest, and then finds that a new backup exists. The work runs on one thread;
 * {@link #status} may be called from any thread.
 */
public final class BackupScheduler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
  private static final Duration MAX_POLL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MAX_RETRY_INTERVAL = Duration.ofHours(1);
  private static final Duration MAX_DELAY_PER_RANK = Duration.ofMinutes(10);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(10);

  /** How often to check that the latest backup's objects still exist, which lists all objects. */
  private static final Duration RECHECK_INTERVAL = Duration.ofHours(1);

  private final NodeConfig.Backup config;
  private final Supplier<Optional<Turn>> turns;
  private final Environment environment;
  private final InstantSource clock;
  private final Thread thread = NodeThreads.platform().name("quorate-backup").unstarted(this::run);

  private final AtomicLong failures = new AtomicLong();
  private volatile String error = "";
  private volatile @Nullable CatalogEntry latest;

  // Only used by the schedule's thread.
  private @Nullable BackupStore backups;
  private Instant recheckAt = Instant.MIN;
  private Instant notDueAt;

  /**
   * This node's current state.
   *
   * @param group the epoch that the node is in
   * @param rank how many other nodes get the chance to make a due backup first
   */
  public record Turn(BackupJob.Source source, GroupSpec group, int rank) {
    /** Returns whether the backup's last entry is part of this node's log. */
    boolean contains(CatalogEntry backup) {
      EpochHistory lineage = group.lineage();
      return backup.groupId().equals(group.groupId())
          && (group.hasTerm(backup.term())
              || (lineage != null && lineage.has(new TermIndex(backup.term(), backup.index()))));
    }
  }

  /** The schedule's access to the repository and to the node, which tests replace. */
  interface Environment {
    BackupStore open() throws IOException;

    BackupJob.Made run(BackupStore backups, BackupJob.Source source, BackupJob.Options options)
        throws IOException, InterruptedException;
  }

  private record Production(NodeConfig.Backup config) implements Environment {
    @Override
    public BackupStore open() throws IOException {
      @Nullable Path keyFile = config.keyFile().isEmpty() ? null : Path.of(config.keyFile());
      return BackupStore.at(config.to(), keyFile, ProgressListener.NONE);
    }

    @Override
    public BackupJob.Made run(
        BackupStore backups, BackupJob.Source source, BackupJob.Options options)
        throws IOException, InterruptedException {
      try (var node = new BackupSource()) {
        return new BackupJob(backups, node, options).run(source);
      }
    }
  }

  /**
   * Creates a schedule that is not running yet.
   *
   * @param turns returns empty while this node has no state to back up
   */
  public BackupScheduler(NodeConfig.Backup config, Supplier<Optional<Turn>> turns) {
    this(config, turns, new Production(config), InstantSource.system());
  }

  BackupScheduler(
      NodeConfig.Backup config,
      Supplier<Optional<Turn>> turns,
      Environment environment,
      InstantSource clock) {
    this.config = config;
    this.turns = turns;
    this.environment = environment;
    this.clock = clock;
    this.notDueAt = clock.instant();
  }

  /** Runs the schedule until it is closed. Does nothing if no repository is configured. */
  public void start() {
    if (!config.to().isEmpty()) {
      thread.start();
    }
  }

  /** Returns what the last poll found, without blocking; empty if no repository is configured. */
  public Optional<BackupStatus> status() {
    if (config.to().isEmpty()) {
      return Optional.empty();
    }
    BackupStatus.Builder status =
        BackupStatus.newBuilder()
            .setRepository(config.to())
            .setIntervalMs(config.every().toMillis())
            .setFailures(failures.get())
            .setError(error);
    CatalogEntry backup = latest;
    if (backup != null) {
      long ageMs = Duration.between(backup.time(), clock.instant()).toMillis();
      status.setLatestId(backup.id()).setAgeMs(Math.max(0, ageMs));
    }
    return Optional.of(status.build());
  }

  /** Ranks the members by name. The leader is the busiest node and comes last. */
  public static int rank(String node, String leader, List<String> members) {
    return node.equals(leader)
        ? members.size()
        : (int)
            members.stream()
                .filter(other -> !other.equals(leader) && other.compareTo(node) < 0)
                .count();
  }

  private void run() {
    Duration interval = min(config.every().dividedBy(20), MAX_POLL_INTERVAL);
    Duration maxRetry = min(config.every(), MAX_RETRY_INTERVAL);
    Duration pause = interval;
    try {
      while (true) {
        Thread.sleep(pause);
        // Back off, because each attempt costs a checkpoint and usually fails the same way.
        pause = poll() ? interval : min(pause.multipliedBy(2), maxRetry);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Makes a backup and prunes if a backup is due. Returns false if that failed. */
  boolean poll() throws InterruptedException {
    try {
      Optional<Turn> turn = turns.get();
      if (turn.isPresent()) {
        backUpIfDue(turn.get());
      }
      error = "";
    } catch (RepositoryLockedException e) {
      LOG.debug("another process is using the repository", e);
    } catch (IOException | RuntimeException e) {
      error = Objects.requireNonNullElse(e.getMessage(), e.toString());
      failures.incrementAndGet();
      LOG.warn("scheduled backup to {} failed: {}", config.to(), error);
      return false;
    }
    return true;
  }

  private void backUpIfDue(Turn turn) throws IOException, InterruptedException {
    if (backups == null) {
      backups = environment.open();
    }
    BackupStore repository = backups;
    if (!repository.place().isBegun()) {
      throw new IOException(
          "%s is not a backup repository; check that the disk is mounted, or initialize it with `quorate backup create %s`"
              .formatted(config.to(), config.to()));
    }
    Catalog catalog = repository.catalog();
    repository.requireKey(catalog);
    if (!isDue(repository, catalog, turn)) {
      return;
    }
    BackupJob.Made made =
        environment.run(
            repository, turn.source(), BackupJob.Options.scheduled(config.bytesPerSecond()));
    latest = made.entry();
    notDueAt = clock.instant();
    LOG.info(
        "created backup {} in {}: {} bytes, of which {} were uploaded",
        made.backup().id(),
        config.to(),
        made.backup().sizeBytes(),
        made.copiedBytes());
    report();
    if (config.keep() > 0) {
      prune(repository, made.backup());
    }
  }

  private boolean isDue(BackupStore repository, Catalog catalog, Turn turn) throws IOException {
    Instant now = clock.instant();
    CatalogEntry found = findLatest(repository, catalog, turn, now);
    latest = found;
    if (found != null
        && now.isBefore(found.time().plus(config.every()))
        && !hasWrongTimeline(catalog, turn)) {
      notDueAt = now;
      return false;
    }
    Duration delay = min(config.every().dividedBy(20), MAX_DELAY_PER_RANK);
    return !now.isBefore(notDueAt.plus(delay.multipliedBy(turn.rank())));
  }

  /** Returns the most recent restorable backup that is part of this node's log. */
  private @Nullable CatalogEntry findLatest(
      BackupStore repository, Catalog catalog, Turn turn, Instant now) throws IOException {
    List<CatalogEntry> candidates =
        catalog.backups().stream()
            .filter(turn::contains)
            .filter(backup -> !backup.time().isAfter(now)) // made with a clock that is ahead
            .sorted(Comparator.comparing(CatalogEntry::time).reversed())
            .toList();
    for (CatalogEntry backup : candidates) {
      if (backup.equals(latest) && now.isBefore(recheckAt)) {
        return backup;
      }
      if (repository.isWhole(backup)) {
        recheckAt = now.plus(RECHECK_INTERVAL);
        return backup;
      }
    }
    return null;
  }

  /**
   * Returns whether the repository would restore a timeline that this cluster is not on, in a way
   * that a new backup corrects: it has missed a forced promotion or an in-place restore, or it
   * regards this running cluster as replaced by a restore test.
   */
  private static boolean hasWrongTimeline(Catalog catalog, Turn turn) {
    Catalog.Cluster cluster = catalog.cluster(turn.group().groupId()).orElseThrow();
    CatalogEntry head = cluster.head();
    boolean missedEpoch =
        TermHistory.epochOf(head.term()) < turn.group().epoch()
            && Catalog.last(catalog.timeline(cluster))
                .filter(backup -> !turn.contains(backup))
                .isPresent();
    return missedEpoch || catalog.isReplacedProvisionally(cluster);
  }

  private void prune(BackupStore repository, BackupManifest made) throws IOException {
    List<String> unreadable;
    try {
      unreadable = repository.pruneScheduled(config.keep(), made).unreadable();
    } catch (RepositoryLockedException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw new IOException(
          "backup %s succeeded, but pruning failed: %s".formatted(made.id(), e.getMessage()), e);
    }
    if (!unreadable.isEmpty()) {
      LOG.warn(
          "{} has backups that this node cannot read and does not prune: {}; remove them with"
              + " `quorate backup prune --unreadable`",
          config.to(),
          String.join(", ", unreadable));
    }
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /** Pings an external monitor, which alerts when the pings stop. A failure is only logged. */
  private void report() throws InterruptedException {
    if (config.reportUrl().isEmpty()) {
      return;
    }
    try (HttpClient client = HttpClient.newBuilder().connectTimeout(REPORT_TIMEOUT).build()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(config.reportUrl())).timeout(REPORT_TIMEOUT).build();
      int status = client.send(request, BodyHandlers.discarding()).statusCode();
      if (status >= 400) {
        LOG.warn("the backup succeeded, but backup.report_url returned status {}", status);
      }
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("the backup succeeded, but calling backup.report_url failed: {}", e.toString());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
