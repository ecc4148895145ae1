package io.quorate.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Rejected;
import io.quorate.proto.v1.ResolveResult;
import io.quorate.proto.v1.TransactionResult;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
   * The result of a command that was skipped because earlier commands or expiries in the same log
   * entry reached the entry's work limit. The command had no effect, and this result is not
   * recorded for deduplication. The leader proposes the command again.
   */
  public static final OperationResult DEFERRED =
      rejected(
          ErrorCode.OVERLOADED,
          "earlier operations used up the work budget of the log entry; retry");

  private Results() {}

  /**
   * Returns whether a command had no effect, and may be submitted again with the same identity.
   * Such a result is not recorded. The code UNAVAILABLE reports a fence or an outdated condition.
   */
  public static boolean isTemporary(OperationResult result) {
    return result.equals(DEFERRED) || result.getRejected().getCode() == ErrorCode.UNAVAILABLE;
  }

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
   * Returns whether an encoded result is that of a resolve, without decoding the result within it.
   * Version 1.0.0-rc.2 recorded such results, and could nest them more deeply than protobuf reads.
   */
  public static boolean isResolve(ByteString result) throws InvalidProtocolBufferException {
    return UnknownFieldSet.parseFrom(result).hasField(OperationResult.RESOLVE_FIELD_NUMBER);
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
            && steps(result).allMatch(Results::isRead));
  }

  /** Returns the results of a transaction's steps at all levels, or else the result itself. */
  public static Stream<OperationResult> steps(OperationResult result) {
    return result.hasTransaction()
        ? result.getTransaction().getResultsList().stream().flatMap(Results::steps)
        : Stream.of(result);
  }

  public static boolean isRead(OperationResult result) {
    return result.hasGet() || result.hasGetRange();
  }

  /** Returns the result of a get, given the key's record or null if it is absent. */
  public static OperationResult found(@Nullable KeyValue record) {
    var result = GetResult.newBuilder();
    if (record != null) {
      result.setFound(true).setKv(record.toProto());
    }
    return OperationResult.newBuilder().setGet(result).build();
  }

  /** Returns the rejection of a request whose {@link #valueBytes} would exceed a limit. */
  public static OperationResult tooLarge(long maxBytes) {
    return rejected(
        ErrorCode.TOO_LARGE,
        "the records that the request returns exceed the limit of "
            + maxBytes
            + " bytes; read fewer keys at a time");
  }

  private static long recordBytes(List<io.quorate.proto.v1.KeyValue> records) {
    return records.stream()
        .mapToLong(kv -> Limits.RECORD_OVERHEAD_BYTES + kv.getKey().size() + kv.getValue().size())
        .sum();
  }

  /** Returns the size of the stored values in a result, and of the whole records of ranges. */
  public static long valueBytes(OperationResult result) {
    return switch (result.getKindCase()) {
      case PUT -> result.getPut().getPrevious().getValue().size();
      case DELETE -> result.getDelete().getPrevious().getValue().size();
      case GET -> result.getGet().getKv().getValue().size();
      case TRANSACTION ->
          result.getTransaction().getResultsList().stream().mapToLong(Results::valueBytes).sum();
      case RESOLVE -> valueBytes(result.getResolve().getResult());
      case GET_RANGE -> recordBytes(result.getGetRange().getKvsList());
      case DELETE_RANGE -> recordBytes(result.getDeleteRange().getPreviousList());
      case LEASE,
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
