package io.quorate.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Describes the recovery point of a mirror, and the cluster that its promotion created. Immutable.
 *
 * @param index the index of the last log entry that the mirror has applied
 * @param lastEntry when the leader wrote that entry; empty if unknown
 * @param completeUntil the mirror has every write that was acknowledged before this time; empty if
 *     unknown
 * @param clusterId the ID of the new cluster; empty if the mirror has not been promoted
 * @param sourceAvailable whether the mirror could still reach a leader of the original cluster
 * @param warnings what the operator must consider or do next
 */
public record MirrorPromotion(
    String name,
    long index,
    Optional<Instant> lastEntry,
    Optional<Instant> completeUntil,
    Optional<String> clusterId,
    boolean sourceAvailable,
    List<String> warnings) {
  /** Creates a description, copying the list of warnings. */
  public MirrorPromotion {
    warnings = List.copyOf(warnings);
  }
}
