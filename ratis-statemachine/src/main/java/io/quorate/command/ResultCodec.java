package io.quorate.command;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutResult;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts a {@link Result} to and from protobuf. The same encoding is used in the session table,
 * the change log and client responses.
 */
public final class ResultCodec {
  private ResultCodec() {}

  /** Encodes the result of an operation together with its revision. */
  public static OperationResult encode(AppliedCommand applied) {
    return encode(applied.result(), applied.revision())
        .setObservedRevision(applied.observedRevision())
        .build();
  }

  /** Encodes a result that has no revision of its own, such as that of a step in a transaction. */
  public static OperationResult encode(Result result) {
    return encode(result, 0).build();
  }

  private static OperationResult.Builder encode(Result result, long revision) {
    var wire = OperationResult.newBuilder().setRevision(revision);
    switch (result) {
      case Result.PutDone(long version, long createRevision, KeyValue previous) -> {
        var put = PutResult.newBuilder().setVersion(version).setCreateRevision(createRevision);
        if (previous != null) {
          put.setPrevious(KeyValueCodec.encode(previous));
        }
        wire.setPut(put);
      }
      case Result.Deleted(boolean deleted, KeyValue previous) -> {
        var delete = wire.getDeleteBuilder().setDeleted(deleted);
        if (previous != null) {
          delete.setPrevious(KeyValueCodec.encode(previous));
        }
      }
      case Result.RangeDeleted(int deleted, boolean more, Bytes resume) ->
          wire.getDeleteRangeBuilder()
              .setDeleted(deleted)
              .setMore(more)
              .setResume(KeyValueCodec.wire(resume));
      case Result.TransactionDone transaction -> {
        var done = wire.getTransactionBuilder().setSucceeded(transaction.succeeded());
        for (Result step : transaction.results()) {
          done.addResults(encode(step));
        }
      }
      case Result.Found(KeyValue record) -> {
        var get = wire.getGetBuilder().setFound(record != null);
        if (record != null) {
          get.setKv(KeyValueCodec.encode(record));
        }
      }
      case Result.LeaseDone lease ->
          wire.getLeaseBuilder()
              .setLeaseId(lease.leaseId())
              .setTtlMs(lease.ttlMs())
              .setRemainingMs(lease.remainingMs())
              .setKeysDeleted(lease.keysDeleted())
              .setMore(lease.more())
              .setUsedByLock(lease.usedByLock());
      case Result.SessionOpened(long sessionId, long ttlMs) ->
          wire.getSessionBuilder().setSessionId(sessionId).setTtlMs(ttlMs);
      case Result.Resolved(boolean applied, Result inner, long index, long innerRevision) -> {
        var resolve = wire.getResolveBuilder().setApplied(applied).setIndex(index);
        if (inner != null) {
          resolve.setResult(encode(inner, innerRevision));
        }
      }
      case Result.Rejected(
              Result.Reason reason,
              String message,
              long currentVersion,
              long currentRevision) ->
          wire.getRejectedBuilder()
              .setCode(code(reason))
              .setMessage(message)
              .setCurrentVersion(currentVersion)
              .setCurrentRevision(currentRevision);
      case Result.CollectionDone(Collection collection) ->
          wire.getCollectionBuilder().setCollection(collection);
      case Result.DocumentsPut(List<Long> versions) ->
          wire.getPutDocumentsBuilder().addAllVersions(versions);
      case Result.DocumentsDeleted(int deleted, int remaining) ->
          wire.getDeleteDocumentsBuilder().setDeleted(deleted).setRemaining(remaining);
      case Result.DocumentsUpdated(List<Long> versions) ->
          wire.getUpdateDocumentsBuilder().addAllVersions(versions);
      case Result.Done() -> wire.getEmptyBuilder();
    }
    return wire;
  }

  public static Result decode(OperationResult wire) {
    return switch (wire.getKindCase()) {
      case PUT -> {
        var put = wire.getPut();
        yield new Result.PutDone(
            put.getVersion(),
            put.getCreateRevision(),
            put.hasPrevious() ? KeyValueCodec.decode(put.getPrevious()) : null);
      }
      case DELETE -> {
        var delete = wire.getDelete();
        yield new Result.Deleted(
            delete.getDeleted(),
            delete.hasPrevious() ? KeyValueCodec.decode(delete.getPrevious()) : null);
      }
      case DELETE_RANGE -> {
        var range = wire.getDeleteRange();
        yield new Result.RangeDeleted(
            range.getDeleted(), range.getMore(), KeyValueCodec.bytes(range.getResume()));
      }
      case TRANSACTION -> {
        var transaction = wire.getTransaction();
        var steps = new ArrayList<Result>(transaction.getResultsCount());
        for (OperationResult step : transaction.getResultsList()) {
          steps.add(decode(step));
        }
        yield new Result.TransactionDone(transaction.getSucceeded(), steps);
      }
      case LEASE -> {
        var lease = wire.getLease();
        yield new Result.LeaseDone(
            lease.getLeaseId(),
            lease.getTtlMs(),
            lease.getRemainingMs(),
            lease.getKeysDeleted(),
            lease.getMore(),
            lease.getUsedByLock());
      }
      case SESSION ->
          new Result.SessionOpened(wire.getSession().getSessionId(), wire.getSession().getTtlMs());
      case RESOLVE -> {
        var resolve = wire.getResolve();
        yield new Result.Resolved(
            resolve.getApplied(),
            resolve.hasResult() ? decode(resolve.getResult()) : null,
            resolve.getIndex(),
            resolve.getResult().getRevision());
      }
      case GET ->
          new Result.Found(
              wire.getGet().getFound() ? KeyValueCodec.decode(wire.getGet().getKv()) : null);
      case REJECTED -> {
        var rejected = wire.getRejected();
        yield new Result.Rejected(
            reason(rejected.getCode()),
            rejected.getMessage(),
            rejected.getCurrentVersion(),
            rejected.getCurrentRevision());
      }
      case COLLECTION -> new Result.CollectionDone(wire.getCollection().getCollection());
      case PUT_DOCUMENTS -> new Result.DocumentsPut(wire.getPutDocuments().getVersionsList());
      case DELETE_DOCUMENTS ->
          new Result.DocumentsDeleted(
              wire.getDeleteDocuments().getDeleted(), wire.getDeleteDocuments().getRemaining());
      case EMPTY -> new Result.Done();
      case UPDATE_DOCUMENTS ->
          new Result.DocumentsUpdated(wire.getUpdateDocuments().getVersionsList());
      case KIND_NOT_SET ->
          throw new InvalidCommandException(
              "the result is empty or has a type that this version does not support");
    };
  }

  /** Returns the error code that clients receive for a rejection. */
  public static ErrorCode code(Result.Reason reason) {
    return switch (reason) {
      case PRECONDITION_FAILED -> ErrorCode.PRECONDITION_FAILED;
      case NOT_FOUND -> ErrorCode.NOT_FOUND;
      case ALREADY_EXISTS -> ErrorCode.ALREADY_EXISTS;
      case SESSION_EXPIRED -> ErrorCode.SESSION_EXPIRED;
      case STALE_SEQUENCE -> ErrorCode.STALE_SEQUENCE;
      case ABANDONED -> ErrorCode.ABANDONED;
      case OVERLOADED -> ErrorCode.OVERLOADED;
      case INVALID -> ErrorCode.INVALID_ARGUMENT;
      case TOO_LARGE -> ErrorCode.TOO_LARGE;
      case REFUSED -> ErrorCode.REFUSED;
      case IDEMPOTENCY_KEY_REUSED -> ErrorCode.IDEMPOTENCY_KEY_REUSED;
    };
  }

  private static Result.Reason reason(ErrorCode code) {
    for (Result.Reason reason : Result.Reason.values()) {
      if (code(reason) == code) {
        return reason;
      }
    }
    throw new InvalidCommandException(
        "error code " + code + " is not valid in a replicated result");
  }
}
