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
   * The rolled-back write is not reapplied, because its client has since received a final outcome
   * for it. Either the client retried the write, or {@link QuorateClient#resolve} reported the
   * write as not applied.
   */
  SETTLED,
  /**
   * The record is skipped because the key or document was written or deleted after the rollback, or
   * its collection was dropped.
   */
  SUPERSEDED,
  /**
   * The rolled-back write is not reapplied, because it was never committed. It was discarded by a
   * promotion that preserved all acknowledged writes.
   */
  UNCOMMITTED,
  /**
   * The rolled-back key is not restored, because it was attached to a lease whose holder may no
   * longer be running.
   */
  LEASED,
  /** The rolled-back document is not restored, because its collection does not exist. */
  NO_COLLECTION,
  /**
   * The rolled-back write is not reapplied, because the client cannot verify that doing so is safe.
   * The record may have been deleted since, or the original writer may already have received a
   * final outcome. This happens, for example, when the change log no longer reaches back to the
   * rollback.
   */
  UNVERIFIED,
  /** The cluster rejected the write; {@link RolledBackRecord#error} has the reason. */
  FAILED
}
