package io.quorate.command;

import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Rejected;
import io.quorate.proto.v1.ResolveResult;
import io.quorate.proto.v1.TransactionResult;

/**
 * Common results of commands. A result is identical on all nodes, and the same message is stored in
 * sessions and the change log and is sent to the client.
 */
public final class Results {
  /** The result of a command that returns nothing. */
  public static final OperationResult DONE =
      OperationResult.newBuilder().setEmpty(Empty.getDefaultInstance()).build();

  /** The answer to a client that asks about an operation that has not been applied. */
  public static final OperationResult NOT_APPLIED =
      OperationResult.newBuilder().setResolve(ResolveResult.getDefaultInstance()).build();

  /**
   * The result of a command that was skipped because earlier commands in the same log entry reached
   * the entry's work limit. The command had no effect, and this result is not recorded for
   * deduplication. The leader proposes the command again.
   */
  public static final OperationResult DEFERRED =
      rejected(
          ErrorCode.OVERLOADED,
          "earlier operations used up the work budget of the log entry; retry");

  private Results() {}

  /**
   * Returns the result of a command that was rejected and changed no data. A rejection can be
   * recorded in a session and in the change log, which makes its message replicated state.
   * Rewording a released message therefore requires a new entry version.
   */
  public static OperationResult rejected(ErrorCode code, String message) {
    return OperationResult.newBuilder()
        .setRejected(Rejected.newBuilder().setCode(code).setMessage(message))
        .build();
  }

  /**
   * Returns whether a command changed nothing because a condition failed. This is true for a
   * rejected command. It is also true for a transaction whose comparisons failed and whose else
   * branch has no writes.
   */
  public static boolean isRejection(OperationResult result) {
    TransactionResult transaction = result.getTransaction();
    return result.hasRejected()
        || (result.hasTransaction()
            && !transaction.getSucceeded()
            && transaction.getResultsList().stream().allMatch(OperationResult::hasGet));
  }

  /** Returns the size of the stored values that a result contains. */
  public static long valueBytes(OperationResult result) {
    return switch (result.getKindCase()) {
      case PUT -> result.getPut().getPrevious().getValue().size();
      case DELETE -> result.getDelete().getPrevious().getValue().size();
      case GET -> result.getGet().getKv().getValue().size();
      case TRANSACTION ->
          result.getTransaction().getResultsList().stream().mapToLong(Results::valueBytes).sum();
      case RESOLVE -> valueBytes(result.getResolve().getResult());
      case DELETE_RANGE,
          LEASE,
          SESSION,
          REJECTED,
          EMPTY,
          COLLECTION,
          PUT_DOCUMENTS,
          DELETE_DOCUMENTS,
          UPDATE_DOCUMENTS,
          KIND_NOT_SET ->
          0;
    };
  }
}
