package io.quorate.server.backup.archive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.server.config.BackupSettings;
import io.quorate.server.config.NodeConfig;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the recovery point, failures and gaps of the archive as one node knows them, and logs
 * their changes. No method blocks. Thread-safe.
 */
final class ArchiveProgress {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveProgress.class);

  /**
   * The recovery point is stale when it is older than this plus two archive intervals. The
   * Prometheus alert rule uses the same limit.
   */
  private static final Duration STALE_AFTER = Duration.ofMinutes(1);

  private final NodeConfig config;
  private final InstantSource clock;

  /** The counters and the description of the latest gap. */
  @GuardedBy("this")
  private final ArchiveStatus.Builder totals = ArchiveStatus.newBuilder();

  @GuardedBy("this")
  private @Nullable Point recoveryPoint;

  /** The writer's latest point. It is the recovery point only if it is restorable. */
  @GuardedBy("this")
  private @Nullable Point archived;

  @GuardedBy("this")
  private @Nullable ArchiveWriter writer;

  @GuardedBy("this")
  private boolean restorable;

  /** Whether a gap was reported and the archive has not been restorable since. */
  @GuardedBy("this")
  private boolean inGap;

  @GuardedBy("this")
  private String writeError = "";

  @GuardedBy("this")
  private String verifyError = "";

  /**
   * A position that contains every write that was acknowledged before a time.
   *
   * @param timeMs that time on the writer's clock
   * @param localMs that time on this node's clock
   */
  private record Point(long index, long timeMs, long localMs) {}

  ArchiveProgress(NodeConfig config, InstantSource clock) {
    this.config = config;
    this.clock = clock;
  }

  synchronized @Nullable ArchiveWriter writer() {
    return writer;
  }

  /** Replaces the writer. The recovery point stays until the new writer has been verified. */
  synchronized void setWriter(@Nullable ArchiveWriter next) {
    writer = next;
    archived = null;
    restorable = false;
    verifyError = "";
  }

  /** Discards a writer that cannot continue, unless it has already been replaced. */
  synchronized void discard(ArchiveWriter failed) {
    if (failed.equals(writer)) {
      setWriter(null);
    }
  }

  synchronized void onNotLeader() {
    setWriter(null);
    writeError = "";
    inGap = false;
  }

  synchronized void onStored(long bytes) {
    totals.setBytes(totals.getBytes() + bytes);
  }

  synchronized void onArchived(ArchiveWriter from, long completeUntilMs) {
    if (!writeError.isEmpty()) {
      LOG.info("archiving to {} works again", config.get(BackupSettings.REPOSITORY));
      writeError = "";
    }
    if (from.equals(writer)) {
      archived = new Point(from.position().index(), completeUntilMs, completeUntilMs);
      recoveryPoint = restorable ? archived : recoveryPoint;
    }
  }

  synchronized void onWriteFailed(String error) {
    if (writeError.isEmpty()) {
      LOG.warn(
          "archiving to {} failed and will be retried: {}",
          config.get(BackupSettings.REPOSITORY),
          error);
    }
    writeError = error;
    totals.setFailures(totals.getFailures() + 1);
  }

  synchronized void onGap(String description) {
    LOG.error(
        "the archive in {} has a gap: {}. A new base backup is being created",
        config.get(BackupSettings.REPOSITORY),
        description);
    inGap = true;
    totals
        .setGaps(totals.getGaps() + 1)
        .setLastGap(clock.instant().truncatedTo(ChronoUnit.SECONDS) + ": " + description);
  }

  synchronized void onVerified(ArchiveWriter checked, ArchiveVerifier.Result result) {
    if (!checked.equals(writer)) {
      return;
    }
    if (result.restorable()) {
      recoveryPoint = archived != null ? archived : recoveryPoint;
      inGap = false;
      verifyError = "";
    } else {
      if (!inGap) {
        // Objects may have been deleted, so the last recovery point can no longer be promised.
        recoveryPoint = null;
        result
            .brokenAfter()
            .ifPresent(end -> onGap("segments are missing after log index " + end.index()));
      }
      verifyError =
          inGap
              ? "waiting for a new base backup after the gap of " + totals.getLastGap()
              : "waiting for a base backup";
    }
    restorable = result.restorable();
  }

  synchronized void onVerifyFailed(ArchiveWriter checked, String error) {
    if (checked.equals(writer)) {
      verifyError = error;
    }
  }

  /** Adopts the leader's recovery point, so that it is still known if the leader fails. */
  synchronized void onLeaderStatus(ArchiveStatus leader) {
    if (writer != null) {
      return;
    }
    if (leader.hasRecoveryPointMs()) {
      recoveryPoint =
          new Point(
              leader.getRecoveryPointIndex(),
              leader.getRecoveryPointMs(),
              clock.millis() - leader.getRecoveryPointAgeMs());
    } else if (!leader.getError().isEmpty()) {
      recoveryPoint = null;
    }
  }

  /**
   * Returns the status.
   *
   * @param writerName this node's name if it is the leader, and otherwise an empty string
   */
  synchronized ArchiveStatus status(String writerName) {
    ArchiveStatus.Builder status =
        totals.clone().setRepository(config.get(BackupSettings.REPOSITORY)).setWriter(writerName);
    if (recoveryPoint != null) {
      status
          .setRecoveryPointIndex(recoveryPoint.index)
          .setRecoveryPointMs(recoveryPoint.timeMs)
          .setRecoveryPointAgeMs(Math.max(0, clock.millis() - recoveryPoint.localMs));
    }
    if (writerName.isEmpty()) {
      return status.build();
    }
    Duration limit = STALE_AFTER.plus(config.get(BackupSettings.ARCHIVE_INTERVAL).multipliedBy(2));
    if (!writeError.isEmpty() || !verifyError.isEmpty()) {
      status.setError(writeError.isEmpty() ? verifyError : writeError);
    } else if (status.getRecoveryPointAgeMs() > limit.toMillis()) {
      status.setError("the repository is not responding, or is too slow for the rate of writes");
    }
    return status.build();
  }
}
