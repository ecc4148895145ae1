package io.quorate.client;

/**
 * States whether {@link Replication#replay(Rollback)} restores a rolled-back key or document, or
 * why it skips that record.
 */
public enum ReplayStatus {
  /** The record can be restored safely, so a replay writes it. */
  READY,
  /** The cluster already has the rolled-back value, so there is nothing to write. */
  NOT_NEEDED,
  /**
   * The record is skipped because the operation that wrote it got a final outcome after the
   * rollback: a retry was applied or rejected, or {@link QuorateClient#resolve} reported it as not
   * applied.
   */
  SETTLED,
  /**
   * The record is skipped because the key or document was written or deleted after the rollback, or
   * its collection was dropped.
   */
  WRITTEN_SINCE,
  /**
   * The record is skipped because its write was never committed. A promotion that lost no
   * acknowledged writes discarded it.
   */
  UNCOMMITTED,
  /**
   * The record is skipped because the key was attached to a lease, and the lease holder may no
   * longer be running.
   */
  LEASED,
  /** The collection of the document does not exist. */
  NO_COLLECTION,
  /**
   * The record is skipped because replaying it might be unsafe: it may have been deleted since, or
   * its operation may have been retried or resolved. This happens, for example, when the change log
   * no longer reaches back to the rollback.
   */
  UNVERIFIED,
  /** The cluster rejected the write; {@link RolledBackRecord#error} has the reason. */
  FAILED
}
