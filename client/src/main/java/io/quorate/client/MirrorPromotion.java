package io.quorate.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes the recovery point of a mirror, and the cluster that its promotion created. Immutable.
 */
public interface MirrorPromotion {
  /** Returns the name of the mirror. */
  String name();

  /** Returns the index of the last log entry that the mirror has applied. */
  long index();

  /** Returns the time at which the leader wrote the last applied entry; empty if unknown. */
  Optional<Instant> lastEntry();

  /** Returns the time before which the mirror has every acknowledged write; empty if unknown. */
  Optional<Instant> completeUntil();

  /** Returns the ID of the new cluster; empty if the mirror has not been promoted. */
  Optional<String> clusterId();

  /** Returns whether the mirror could still reach a leader of the original cluster. */
  boolean sourceAvailable();

  /** Returns the consequences that the operator must consider, and the next steps. */
  List<String> warnings();
}
