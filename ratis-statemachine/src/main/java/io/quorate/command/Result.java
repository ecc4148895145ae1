package io.quorate.command;

import io.quorate.proto.v1.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a command did. The same on every node; remembered for commands that came with a session. */
public sealed interface Result {

  record PutDone(long version, long createIndex, @Nullable KeyValue previous) implements Result {}

  record Deleted(boolean deleted, @Nullable KeyValue previous) implements Result {}

  /** {@code resume}: the key to start the next chunk at; empty when nothing more is there. */
  record RangeDeleted(int deleted, boolean more, Bytes resume) implements Result {}

  record TransactionDone(boolean succeeded, List<Result> results) implements Result {
    public TransactionDone {
      results = List.copyOf(results);
    }
  }

  record Found(@Nullable KeyValue record) implements Result {}

  record LeaseDone(long leaseId, long ttlMs, long remainingMs, long keysDeleted, boolean more)
      implements Result {}

  record SessionOpened(long sessionId, long ttlMs) implements Result {}

  /** {@code result} and {@code index} of the operation when it had been applied. */
  record Resolved(boolean applied, @Nullable Result result, long index) implements Result {}

  /** With its create index and how many documents it has or had. */
  record CollectionDone(Collection collection) implements Result {}

  /** In the order of the documents. */
  record DocumentsPut(List<Long> versions, List<Long> createIndexes) implements Result {
    public DocumentsPut {
      versions = List.copyOf(versions);
      createIndexes = List.copyOf(createIndexes);
    }
  }

  /** {@code remaining}: how many IDs at the end of the list a partial delete did not reach. */
  record DocumentsDeleted(int deleted, int remaining) implements Result {
    public DocumentsDeleted(int deleted) {
      this(deleted, 0);
    }
  }

  /** A refusal: it changed nothing but itself. */
  record Rejected(Reason reason, String message, long currentVersion) implements Result {
    /**
     * The result of a command that was skipped because its entry's work budget was used up. It had
     * no effect and is not recorded in its session; the leader proposes it again.
     */
    public static final Rejected DEFERRED =
        new Rejected(
            Reason.OVERLOADED,
            "earlier operations used up the work budget of the log entry; retry",
            0);
  }

  record Done() implements Result {}

  /**
   * It changed nothing, because a condition did not hold: it was rejected, or the comparisons of a
   * transaction failed that writes nothing otherwise.
   */
  default boolean isRefusal() {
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
    TOO_LARGE
  }
}
