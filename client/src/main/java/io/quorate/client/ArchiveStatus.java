package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Describes the continuous archive of a cluster's log. The counters cover all reachable nodes since
 * they started. Immutable.
 *
 * @param repository the location of the backup repository
 * @param writer the name of the node that writes the archive; empty if none does
 * @param recoveryPoint the latest point that can be restored; empty if no reachable node knows one
 * @param error the reason why the recovery point is not advancing; empty if it is
 * @param failures the number of failed attempts to archive entries
 * @param gaps the number of gaps, which are ranges of the log that cannot be restored
 * @param lastGap the time and a description of the latest gap; empty if there has been none
 * @param bytes the number of bytes archived
 */
public record ArchiveStatus(
    String repository,
    Optional<String> writer,
    Optional<RecoveryPoint> recoveryPoint,
    Optional<String> error,
    long failures,
    long gaps,
    Optional<String> lastGap,
    long bytes) {
  /**
   * Describes what a restore would contain if all nodes were lost now. Immutable.
   *
   * @param index the last log index that can be restored
   * @param time the time, on the leader's clock, before which every acknowledged write can be
   *     restored
   * @param age how long ago that time was
   */
  public record RecoveryPoint(long index, Instant time, Duration age) {}
}
