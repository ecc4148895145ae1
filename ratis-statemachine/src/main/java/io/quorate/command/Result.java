package io.quorate.command;

import io.quorate.proto.v1.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying a command, which is identical on all nodes. If the command belongs to a
 * session, the result is recorded for deduplication.
 */
public sealed interface Result {

  /** The result of a put. The create revision is 0 if the log has no revisions yet. */
  record PutDone(long version, long createRevision, @Nullable KeyValue previous)
      implements Result {}

  record Deleted(boolean deleted, @Nullable KeyValue previous) implements Result {}

  /**
   * The result of a range delete. If keys remain in the range, {@code resume} is the key from which
   * the next request should continue; otherwise it is empty.
   */
  record RangeDeleted(int deleted, boolean more, Bytes resume) implements Result {}

  record TransactionDone(boolean succeeded, List<Result> results) implements Result {
    public TransactionDone {
      results = List.copyOf(results);
    }
  }

  record Found(@Nullable KeyValue record) implements Result {}

  /**
   * The result of an operation on leases.
   *
   * @param usedByLock whether the lease holds or waits for a lock
   */
  record LeaseDone(
      long leaseId,
      long ttlMs,
      long remainingMs,
      long keysDeleted,
      boolean more,
      boolean usedByLock)
      implements Result {
    public LeaseDone(long leaseId, long ttlMs, long remainingMs, long keysDeleted, boolean more) {
      this(leaseId, ttlMs, remainingMs, keysDeleted, more, false);
    }
  }

  record SessionOpened(long sessionId, long ttlMs) implements Result {}

  /**
   * The answer to a client's query about whether an earlier operation took effect. If that
   * operation was applied, {@code result}, {@code index} and {@code revision} are its original
   * result, log index and revision.
   */
  record Resolved(boolean applied, @Nullable Result result, long index, long revision)
      implements Result {}

  /**
   * The result of creating, altering or dropping a collection, including the collection's create
   * index and document count.
   */
  record CollectionDone(Collection collection) implements Result {}

  /** The version of each written document, in request order. */
  record DocumentsPut(List<Long> versions) implements Result {
    public DocumentsPut {
      versions = List.copyOf(versions);
    }
  }

  /** The new version of each updated document, in request order. */
  record DocumentsUpdated(List<Long> versions) implements Result {
    public DocumentsUpdated {
      versions = List.copyOf(versions);
    }
  }

  /**
   * The result of deleting documents. A large delete may stop early, in which case {@code
   * remaining} is the number of unprocessed IDs at the end of the request's list.
   */
  record DocumentsDeleted(int deleted, int remaining) implements Result {
    public DocumentsDeleted(int deleted) {
      this(deleted, 0);
    }
  }

  /**
   * The result of a command that was rejected and changed no data. A rejection can be recorded in a
   * session and in the change log, which makes its message replicated state. Replaying an old log
   * must produce the same bytes, so the wording of such messages must not change.
   */
  record Rejected(Reason reason, String message, long currentVersion, long currentRevision)
      implements Result {
    /**
     * The result of a command that was skipped because earlier commands in the same log entry
     * reached the entry's work limit. The command had no effect, and this result is not recorded
     * for deduplication. The leader proposes the command again.
     */
    public static final Rejected DEFERRED =
        new Rejected(
            Reason.OVERLOADED,
            "earlier operations used up the work budget of the log entry; retry",
            0);

    public Rejected(Reason reason, String message, long currentVersion) {
      this(reason, message, currentVersion, 0);
    }
  }

  record Done() implements Result {}

  /**
   * Returns whether the command changed nothing because a condition failed. This is true for a
   * rejected command. It is also true for a transaction whose comparisons failed and whose else
   * branch has no writes.
   */
  default boolean isRejection() {
    return switch (this) {
      case Rejected _ -> true;
      case TransactionDone(boolean succeeded, List<Result> results) ->
          !succeeded && results.stream().allMatch(Found.class::isInstance);
      default -> false;
    };
  }

  enum Reason {
    PRECONDITION_FAILED,
    NOT_FOUND,
    ALREADY_EXISTS,
    SESSION_EXPIRED,
    STALE_SEQUENCE,
    ABANDONED,
    OVERLOADED,
    INVALID,
    TOO_LARGE,
    REFUSED,
    IDEMPOTENCY_KEY_REUSED
  }
}
