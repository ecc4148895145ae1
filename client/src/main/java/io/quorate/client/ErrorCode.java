package io.quorate.client;

/**
 * Identifies the cause of a failed call. The codes are those of the protocol, plus {@link
 * #CANCELLED}.
 */
public enum ErrorCode {
  /** The contacted node is not the leader and could not forward the request. */
  NOT_LEADER,
  /** There is no leader or no quorum, or the node is unreachable, not ready or shutting down. */
  UNAVAILABLE,
  /** A bounded queue on the node or in the client is full. */
  OVERLOADED,
  /** The timeout expired. A write may or may not have been applied. */
  TIMEOUT,
  /** The leader changed before the write was known to be committed, so its outcome is unknown. */
  LEADERSHIP_LOST,
  /** The write was committed, but fewer members than its write concern requires confirmed it. */
  CONCERN_NOT_MET,
  /** The session is unknown or has expired, and the results of its earlier writes are gone. */
  SESSION_EXPIRED,
  /** The write reuses a sequence number whose result the client has already acknowledged. */
  STALE_SEQUENCE,
  /**
   * The operation was canceled before it was applied and can never take effect, or a promotion
   * ended with a different primary.
   */
  ABANDONED,
  /** The write that a consistency token identifies was rolled back. */
  WRITE_LOST,
  /** The consistency token or the client predates a restore or a forced recovery. */
  EPOCH_CHANGED,
  /** The page token of a scan is no longer valid. */
  PAGE_EXPIRED,
  /** No node could guarantee the staleness bound before the timeout. */
  STALENESS_NOT_MET,
  /** The request is invalid and can never succeed. */
  INVALID_ARGUMENT,
  /**
   * A key, value, transaction or message exceeds its size limit, or an operation exceeds the work
   * limit of a log entry.
   */
  TOO_LARGE,
  /** The node, lease, collection or other resource does not exist. */
  NOT_FOUND,
  /** A precondition did not hold, or the resource to create already exists. */
  PRECONDITION_FAILED,
  /** A safety check rejected the operation. */
  REFUSED,
  /** The node has detected that its data is corrupt, and refuses to serve it. */
  DATA_CORRUPT,
  /** The nodes that could accept the write are out of disk space. */
  DISK_FULL,
  /**
   * The server or the client has a bug, or the server sent an error code that this client does not
   * know.
   */
  INTERNAL,
  /** The node belongs to a different cluster than the client or its consistency token. */
  WRONG_CLUSTER,
  /**
   * The request has no credentials, or they are unknown, expired or revoked, or the TLS handshake
   * failed.
   */
  UNAUTHENTICATED,
  /** The caller lacks a permission that the request needs. */
  PERMISSION_DENIED,
  /** The changes after a watch cursor or the revision of a read are not retained. */
  CURSOR_EXPIRED,
  /** The client has seen state that a restore or a forced promotion has discarded. */
  ROLLED_BACK,
  /** The collection's embedder is unreachable or returned an invalid response. */
  EMBEDDER_FAILED,
  /** A read or watch names a revision that the cluster has not reached. */
  FUTURE_REVISION,
  /** The request is valid, but its result does not fit in a response. */
  RESULT_TOO_LARGE,
  /** The calling thread was interrupted. Only the client uses this code. */
  CANCELLED
}
