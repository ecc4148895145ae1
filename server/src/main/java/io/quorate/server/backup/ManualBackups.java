package io.quorate.server.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.BackupApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.security.CommandText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the backups that operators request over HTTP, and lists the repository. The backups run
 * on the thread of the {@link BackupScheduler}, so they never overlap with this node's scheduled
 * ones. Like those of {@code quorate backup create}, they are not pruned automatically.
 * Thread-safe.
 */
public final class ManualBackups implements BackupApi {
  private static final Logger LOG = LoggerFactory.getLogger(ManualBackups.class);

  /** How long a listing is reused. Each one lists all objects in the repository. */
  private static final Duration LISTING_TIME = Duration.ofSeconds(5);

  private final BackupScheduler scheduler;
  private final String repository;
  private final Supplier<NodeStatus> self;

  @GuardedBy("this")
  private @Nullable RequestedBackup current;

  @GuardedBy("this")
  private @Nullable CompletableFuture<List<StoredBackup>> listing;

  @GuardedBy("this")
  private Deadline listingExpiry = Deadline.after(Duration.ZERO);

  /**
   * Creates the API.
   *
   * @param self supplies the status of this node
   */
  public ManualBackups(BackupScheduler scheduler, Supplier<NodeStatus> self) {
    this.scheduler = scheduler;
    this.repository = scheduler.config.get(BackupSettings.REPOSITORY);
    this.self = self;
  }

  @Override
  public BackupPlan start(boolean dryRun, boolean initialize) {
    NodeStatus status = self.get();
    String node = status.getId();
    if (repository.isEmpty()) {
      throw RequestException.refused(
          "%s has no backup repository; set backup.repository and restart the node, or run `quorate backup create REPOSITORY`"
              .formatted(node));
    }
    var _ = nodeState(node);
    boolean isNew = !isInitialized();
    String warning =
        "%s is not a backup repository yet; check that its disk is mounted".formatted(repository);
    if (isNew && !dryRun && !initialize) {
      throw RequestException.refused(warning + ", and then set \"initialize\": true");
    }
    String running = "%s is creating a backup in %s".formatted(node, repository);
    synchronized (this) {
      if (current != null && current.state() == BackupState.RUNNING) {
        throw RequestException.refused(running + "; wait until it has finished");
      }
      if (!dryRun) {
        var started =
            new RequestedBackup(
                BackupState.RUNNING, node, null, System.currentTimeMillis(), running);
        current = started;
        scheduler.execute(() -> run(started, isNew));
      }
    }
    String plan =
        isNew
            ? "%s, because %s will initialize it and back up its data there"
                .formatted(warning, node)
            : "%s will back up its data to %s, and copy only the files that are not there yet"
                .formatted(node, repository);
    return new BackupPlan(
        dryRun ? BackupState.PLANNED : BackupState.RUNNING,
        node,
        repository,
        status.getDataBytes(),
        isNew,
        dryRun ? plan : running);
  }

  @Override
  public String command() {
    String keyFile = scheduler.config.get(BackupSettings.KEY_FILE);
    return CommandText.of(
        "backup",
        "create",
        repository.isEmpty() ? "REPOSITORY" : repository,
        "--from",
        self.get().getId(),
        keyFile.isEmpty() ? "" : "--key-file",
        keyFile);
  }

  private BackupScheduler.NodeState nodeState(String node) {
    return scheduler
        .nodeStates
        .get()
        .orElseThrow(() ->
            RequestException.refused(
                "%s cannot create a backup, because it is not ready or is a witness; send this request to another member, or run `quorate backup create`"
                    .formatted(node)));
  }

  private boolean isInitialized() {
    try {
      return scheduler.environment.open().repository().isInitialized();
    } catch (IOException | IllegalArgumentException e) {
      throw RequestException.refused("cannot open %s: %s".formatted(repository, describe(e)));
    }
  }

  private void run(RequestedBackup started, boolean initialize) throws InterruptedException {
    try {
      BackupStore store = scheduler.environment.open();
      // The disk may have been unmounted while this backup waited for a scheduled one.
      if (!initialize && !store.repository().isInitialized()) {
        throw BackupScheduler.notInitialized(repository);
      }
      BackupScheduler.NodeState node = nodeState(started.node());
      Optional<String> refusal = scheduler.claim(store, store.catalog(), node);
      if (refusal.isPresent()) {
        throw RequestException.refused(refusal.get());
      }
      var options = new BackupJob.Options(false, false, scheduler.config.get(BackupSettings.RATE));
      BackupJob.Result result = scheduler.environment.run(store, node.source(), options);
      String id = result.backup().id();
      String message =
          "created backup %s in %s: %d bytes, of which %d were uploaded"
              .formatted(id, repository, result.backup().sizeBytes(), result.copiedBytes());
      LOG.info("{}", message);
      finish(started, BackupState.DONE, id, message);
    } catch (IOException | RuntimeException e) {
      LOG.warn("requested backup to {} failed: {}", repository, describe(e));
      finish(started, BackupState.FAILED, null, describe(e));
    }
  }

  private synchronized void finish(
      RequestedBackup started, BackupState state, @Nullable String id, String message) {
    current = new RequestedBackup(state, started.node(), id, started.startedMs(), message);
    listing = null;
  }

  @Override
  public synchronized CompletableFuture<BackupList> list(Deadline deadline) {
    if (repository.isEmpty()) {
      return CompletableFuture.completedFuture(BackupList.NONE);
    }
    // Callers share a listing in progress, so an unresponsive repository blocks only one thread.
    if (listing == null || (listing.isDone() && listingExpiry.isPast())) {
      listing =
          CompletableFuture.supplyAsync(
              this::read, task -> NodeThreads.platform().name("quorate-backup-list").start(task));
      listingExpiry = Deadline.after(LISTING_TIME);
    }
    RequestedBackup requested = current;
    return listing
        .thenApply(backups -> new BackupList(repository, requested, backups, null))
        .orTimeout(deadline.remaining().toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(
            failure -> new BackupList(repository, requested, List.of(), describe(failure)));
  }

  private List<StoredBackup> read() {
    try {
      return scheduler.environment.open().list().reversed().stream()
          .map(ManualBackups::summarize)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(describe(e), e);
    }
  }

  private static StoredBackup summarize(BackupStore.Listed listed) {
    BackupManifest backup = listed.backup();
    CatalogEntry entry = listed.entry();
    return new StoredBackup(
        listed.id(),
        entry == null ? null : entry.groupId(),
        entry == null ? null : entry.time().toEpochMilli(),
        backup == null ? null : backup.sizeBytes(),
        backup == null ? null : backup.node(),
        entry == null ? null : entry.term(),
        entry == null ? null : entry.index(),
        entry != null && entry.kind() == CatalogEntry.Kind.SCHEDULED,
        listed.abandoned(),
        listed.isRestorable() ? null : listed.problem());
  }

  private static String describe(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof TimeoutException
        ? "the repository did not respond in time"
        : ExceptionMessages.of(failure);
  }
}
