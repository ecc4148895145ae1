package io.quorate.client;

import io.quorate.client.internal.Ranges;

/**
 * Identifies a point to which {@link Admin#restore} can restore a running cluster. Immutable.
 *
 * <p>The term and index are either those of the backup, or those of a later entry in the continuous
 * archive, which the nodes then replay on the backup. {@code quorate backup restore --in-place
 * --dry-run -o json} prints the values for a time or an index.
 *
 * @param repository the backup repository, a directory or {@code s3://BUCKET/PREFIX}; every node
 *     must be able to access it under this name
 * @param id the ID of the backup to start from
 * @param term the term of the last log entry to restore
 * @param index the index of the last log entry to restore
 */
public record RestorePoint(String repository, String id, long term, long index) {
  /**
   * Validates the restore point.
   *
   * @throws IllegalArgumentException if the term is less than 1, or the index is negative
   */
  public RestorePoint {
    // A request without a term and an index is a valid promotion, so the server cannot reject it.
    Ranges.atLeast("term", term, 1);
    Ranges.atLeast("index", index, 0);
  }
}
