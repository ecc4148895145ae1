package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Describes the continuous archive of a cluster's log. The counters cover all reachable nodes since
 * they started. Immutable.
 */
public interface ArchiveStatus {
  /** Returns the location of the backup repository. */
  String repository();

  /** Returns the name of the node that writes the archive; empty if none does. */
  Optional<String> writer();

  /** Returns the latest point that can be restored; empty if no reachable node knows one. */
  Optional<RecoveryPoint> recoveryPoint();

  /** Returns the reason why the recovery point is not advancing; empty if it is. */
  Optional<String> error();

  /** Returns the number of failed attempts to archive entries. */
  long failures();

  /** Returns the number of gaps, which are ranges of the log that cannot be restored. */
  long gaps();

  /** Returns the time and a description of the latest gap; empty if there has been none. */
  Optional<String> lastGap();

  /** Returns the number of bytes archived. */
  long bytes();

  /** Describes what a restore would contain if all nodes were lost now. Immutable. */
  interface RecoveryPoint {
    /** Returns the last log index that can be restored. */
    long index();

    /** Returns the leader's time before which every acknowledged write can be restored. */
    Instant time();

    /** Returns how long ago that time was. */
    Duration age();
  }
}
