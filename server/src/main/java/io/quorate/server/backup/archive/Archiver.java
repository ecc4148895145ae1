package io.quorate.server.backup.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.RepositoryOwnership;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.S3Repository;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.shipping.ShippingException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuously copies the applied log to the backup repository while this node is the leader.
 *
 * <p>One thread writes segments ({@link ArchiveWriter}). Another checks that they can be restored
 * and requests a base backup if not ({@link ArchiveVerifier}), because that takes many list
 * requests. Writes never wait for either thread: if the repository fails, the entries stay in the
 * Raft log until its size limit is reached, and then the archive has a gap. Thread-safe.
 */
public final class Archiver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

  /** How often a node checks whether it has become the leader. */
  private static final Duration LEADERSHIP_INTERVAL = Duration.ofMillis(200);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** How often the catalog is checked for a new encryption key and for deleted backups. */
  private static final Duration CATALOG_INTERVAL = Duration.ofSeconds(10);

  /** How long a node that is stopping waits for its last entries to be archived. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  private final NodeConfig config;
  private final String node;
  private final Supplier<Optional<ArchiveSource>> sources;
  private final BackupScheduler backups;
  private final InstantSource clock;
  private final ArchiveProgress progress;

  private final Thread writeThread =
      NodeThreads.platform().name("quorate-archive").unstarted(this::runWriter);
  private final Thread verifyThread =
      NodeThreads.platform().name("quorate-archive-verify").unstarted(this::runVerifier);
  private final Semaphore wakeWriter = new Semaphore(0);
  private final Semaphore wakeVerifier = new Semaphore(0);
  private volatile boolean closed;

  // Whether the repository belongs to another cluster. Only the writer thread accesses this field.
  private boolean refused;

  // Only the verifier thread accesses this field.
  private @Nullable ArchiveVerifier verifier;

  /**
   * Creates an archiver without starting it.
   *
   * @param node this node's name
   * @param sources supplies the open group, or empty while there is none
   */
  public Archiver(
      NodeConfig config,
      String node,
      Supplier<Optional<ArchiveSource>> sources,
      BackupScheduler backups,
      InstantSource clock) {
    this.config = config;
    this.node = node;
    this.sources = sources;
    this.backups = backups;
    this.clock = clock;
    this.progress = new ArchiveProgress(config, clock);
  }

  /** Starts the threads, which run until {@link #close}. Does nothing if archiving is off. */
  public void start() {
    if (config.get(BackupSettings.ARCHIVE)) {
      writeThread.start();
      verifyThread.start();
    }
  }

  /** Returns this node's view of the archive. Does not block. */
  public ArchiveStatus status() {
    return progress.status(leaderTerm(sources.get()).isPresent() ? node : "");
  }

  /** Returns the index after which the log is still needed, or 0 if that is not known. */
  public long archivedIndex() {
    ArchiveWriter writer = progress.writer();
    return writer == null ? 0 : writer.position().index();
  }

  /** Records the status that the leader reported to this follower. May block on the local disk. */
  public void onLeaderStatus(ArchiveSource source, ArchiveStatus status) throws IOException {
    progress.onLeaderStatus(status);
    if (status.hasRecoveryPointMs()) {
      markUsed(source);
    }
  }

  private static OptionalLong leaderTerm(Optional<ArchiveSource> source) {
    return source.map(ArchiveSource::leaderTerm).orElseGet(OptionalLong::empty);
  }

  private void runWriter() {
    try {
      for (boolean last = false; !last; ) {
        last = closed;
        Deadline next = Deadline.after(config.get(BackupSettings.ARCHIVE_INTERVAL));
        Duration pause =
            !archive(last)
                ? (refused ? CATALOG_INTERVAL : RETRY_INTERVAL)
                : progress.writer() == null ? LEADERSHIP_INTERVAL : next.remaining();
        if (!last) {
          pause(wakeWriter, pause);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Archives the new entries if this node is the leader. Returns false on failure.
   *
   * @param closing whether to record the current time even if there are no new entries
   */
  boolean archive(boolean closing) throws InterruptedException {
    Optional<ArchiveSource> source = sources.get();
    OptionalLong term = leaderTerm(source);
    ArchiveWriter writer = progress.writer();
    if (writer != null
        && !(source.equals(Optional.of(writer.source))
            && term.equals(OptionalLong.of(writer.term)))) {
      finish(writer);
      writer = null;
    }
    if (term.isEmpty()) {
      progress.onNotLeader();
      return true;
    }
    try {
      write(writer != null ? writer : resume(source.orElseThrow(), term.getAsLong()), closing);
      return true;
    } catch (IOException | ShippingException | RuntimeException e) {
      progress.onWriteFailed(ExceptionMessages.of(e));
      return false;
    }
  }

  /**
   * Archives the last entries of a term that has ended, because there may be no next leader for a
   * long time. If there is one, the two writers overlap, which is harmless.
   */
  private void finish(ArchiveWriter writer) {
    try {
      requireMounted(writer.store);
      writer.writeIdleTime();
      writer.write(0, false, progress::onStored);
    } catch (IOException | ShippingException | RuntimeException e) {
      LOG.debug("left the last entries of term {} to the next leader", writer.term, e);
    }
    progress.setWriter(null);
  }

  private ArchiveWriter resume(ArchiveSource source, long term) throws IOException {
    // The key file is read again for each attempt, so a new key needs no restart.
    BackupStore store =
        BackupStore.open(
            config.get(BackupSettings.REPOSITORY),
            BackupStore.keyFile(config),
            ProgressListener.NONE,
            bucket -> S3Repository.withShortTimeouts(bucket));
    if (!store.repository().isInitialized() && !isMarkedUsed(source)) {
      store.repository().lock(Repository.Operation.BACKUP).close();
    }
    requireMounted(store);
    Optional<String> refusal =
        RepositoryOwnership.claim(config, store, store.catalog(), source.groupId(), source.state());
    refused = refusal.isPresent();
    if (refusal.isPresent()) {
      throw RequestException.refused(refusal.get());
    }
    markUsed(source);
    ArchiveWriter writer = ArchiveWriter.resume(source, store, term);
    LOG.info(
        "archiving the log to {} after {}",
        config.get(BackupSettings.REPOSITORY),
        writer.position());
    return use(writer);
  }

  private ArchiveWriter use(ArchiveWriter writer) {
    progress.setWriter(writer);
    wakeVerifier.release();
    return writer;
  }

  private void write(ArchiveWriter writer, boolean closing)
      throws IOException, ShippingException, InterruptedException {
    requireMounted(writer.store);
    long nowMs = clock.millis();
    IOException unconfirmed = null;
    try {
      writer.source.awaitAcknowledged();
    } catch (IOException e) {
      // The applied entries are still worth archiving, but they may not be all acknowledged writes.
      unconfirmed = e;
    }
    try {
      writer.write(unconfirmed == null ? nowMs : 0, closing, progress::onStored);
    } catch (ShippingException e) {
      if (e.reason() != TailEnd.Reason.PURGED) {
        progress.discard(writer);
        throw e;
      }
      TermIndex applied = writer.source.state().applied();
      progress.onGap(
          "log entries %d to %d were not archived before the log was purged"
              .formatted(writer.position().index() + 1, applied.index()));
      use(new ArchiveWriter(writer.source, writer.store, writer.term, applied));
      wakeWriter.release();
      return;
    }
    if (unconfirmed != null) {
      throw unconfirmed;
    }
    progress.onArchived(writer, nowMs);
  }

  /**
   * Fails if a directory that has been a repository no longer is one. Creating it again would hide
   * that a disk is not mounted, and would fill the disk of the mount point.
   */
  private void requireMounted(BackupStore store) throws IOException {
    if (!store.repository().isInitialized()) {
      throw BackupScheduler.notInitialized(config.get(BackupSettings.REPOSITORY));
    }
  }

  private boolean isMarkedUsed(ArchiveSource source) throws IOException {
    String repository = config.get(BackupSettings.REPOSITORY);
    return source.directory().archiveRepository().equals(Optional.of(repository));
  }

  private void markUsed(ArchiveSource source) throws IOException {
    if (!isMarkedUsed(source)) {
      source.directory().markArchivedTo(config.get(BackupSettings.REPOSITORY));
    }
  }

  private void runVerifier() {
    try {
      while (true) {
        pause(wakeVerifier, verify() ? CATALOG_INTERVAL : RETRY_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Checks that the archive can be restored, and requests a base backup if not. Returns false if
   * the check should be repeated soon.
   */
  boolean verify() {
    ArchiveWriter writer = progress.writer();
    if (writer == null) {
      verifier = null;
      backups.cancelRequest();
      return true;
    }
    if (verifier == null || !verifier.writer.equals(writer)) {
      verifier = new ArchiveVerifier(writer);
    }
    // Read this before the catalog, so that a backup that ends in between is not requested again.
    boolean requested = backups.isRequested();
    try {
      ArchiveVerifier.Result result = verifier.check(clock.instant());
      progress.onVerified(writer, result);
      if (result.restorable()) {
        backups.cancelRequest();
      } else if (!requested) {
        backups.request(wakeVerifier::release);
      }
      return result.restorable();
    } catch (IOException | RuntimeException e) {
      progress.onVerifyFailed(writer, ExceptionMessages.of(e));
      if (e instanceof RequestException failure && failure.error().getCode() == ErrorCode.REFUSED) {
        // The repository has a new key, so stop writing segments with the old one.
        progress.discard(writer);
      }
      return false;
    }
  }

  private static void pause(Semaphore wake, Duration duration) throws InterruptedException {
    if (wake.tryAcquire(duration.toNanos(), TimeUnit.NANOSECONDS)) {
      wake.drainPermits();
    }
  }

  /** Archives the last entries, unless that takes too long, and stops the threads. */
  @Override
  public void close() {
    closed = true;
    wakeWriter.release();
    verifyThread.interrupt();
    if (writeThread.isAlive()) {
      Uninterruptibles.joinUninterruptibly(writeThread, CLOSE_TIMEOUT);
      writeThread.interrupt();
    }
  }
}
