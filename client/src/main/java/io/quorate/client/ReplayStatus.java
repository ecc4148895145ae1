package io.quorate.client;

/**
 * States whether {@link Replication#replay(Rollback)} writes a {@link RolledBackRecord}, and if
 * not, why.
 */
public enum ReplayStatus {
  /** Replay writes the record. */
  READY,
  /** The cluster already has the rolled-back value, so there is nothing to write. */
  NOT_NEEDED,
  /**
   * The cluster has since decided the outcome of the operation that wrote the record: a retry was
   * applied or rejected, or {@link QuorateClient#resolve} reported it as not applied.
   */
  SETTLED,
  /** The key or document has since been written or deleted, or its collection was dropped. */
  WRITTEN_SINCE,
  /** The operation was never committed, and a lossless promotion discarded it. */
  UNCOMMITTED,
  /** The key was attached to a lease, whose holder may be gone. */
  LEASED,
  /** The collection of the document does not exist. */
  NO_COLLECTION,
  /**
   * A newer delete or a settled operation cannot be ruled out, for example because the change log
   * no longer reaches back to the rollback.
   */
  UNVERIFIED,
  /** The cluster rejected the write; {@link RolledBackRecord#error} has the reason. */
  FAILED
}
