package io.quorate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates expected results, which have no revision. */
public final class TestResults {
  private TestResults() {}

  private static OperationResult of(Consumer<OperationResult.Builder> fields) {
    var result = OperationResult.newBuilder();
    fields.accept(result);
    return result.build();
  }

  public static OperationResult withoutRevision(OperationResult result) {
    return result.toBuilder().clearRevision().clearObservedRevision().build();
  }

  public static void assertKind(OperationResult.KindCase expected, OperationResult result) {
    assertEquals(expected, result.getKindCase(), result::toString);
  }

  public static OperationResult put(
      long version, long createRevision, @Nullable KeyValue previous) {
    return of(result -> {
      var put = result.getPutBuilder().setVersion(version).setCreateRevision(createRevision);
      if (previous != null) {
        put.setPrevious(previous.toProto());
      }
    });
  }

  public static OperationResult delete(boolean deleted, @Nullable KeyValue previous) {
    return of(result -> {
      var delete = result.getDeleteBuilder().setDeleted(deleted);
      if (previous != null) {
        delete.setPrevious(previous.toProto());
      }
    });
  }

  public static OperationResult get(@Nullable KeyValue record) {
    return of(result -> {
      var get = result.getGetBuilder().setFound(record != null);
      if (record != null) {
        get.setKv(record.toProto());
      }
    });
  }

  public static OperationResult deleteRange(int deleted, boolean more, Bytes resume) {
    return of(it ->
        it.getDeleteRangeBuilder()
            .setDeleted(deleted)
            .setMore(more)
            .setResume(resume.toByteString()));
  }

  public static OperationResult transaction(boolean succeeded, List<OperationResult> results) {
    return of(it -> it.getTransactionBuilder().setSucceeded(succeeded).addAllResults(results));
  }

  public static OperationResult lease(
      long leaseId, long ttlMs, long remainingMs, long keysDeleted, boolean more) {
    return of(it ->
        it.getLeaseBuilder()
            .setLeaseId(leaseId)
            .setTtlMs(ttlMs)
            .setRemainingMs(remainingMs)
            .setKeysDeleted(keysDeleted)
            .setMore(more));
  }

  public static OperationResult session(long sessionId, long ttlMs) {
    return of(it -> it.getSessionBuilder().setSessionId(sessionId).setTtlMs(ttlMs));
  }

  /** Returns the answer about an operation that was applied at an index. */
  public static OperationResult resolve(OperationResult result, long index) {
    return of(it -> it.getResolveBuilder().setApplied(true).setResult(result).setIndex(index));
  }

  public static OperationResult collection(Collection collection) {
    return of(it -> it.getCollectionBuilder().setCollection(collection));
  }

  public static OperationResult putDocuments(List<Long> versions) {
    return of(it -> it.getPutDocumentsBuilder().addAllVersions(versions));
  }

  public static OperationResult updateDocuments(List<Long> versions) {
    return of(it -> it.getUpdateDocumentsBuilder().addAllVersions(versions));
  }

  public static OperationResult deleteDocuments(int deleted) {
    return of(it -> it.getDeleteDocumentsBuilder().setDeleted(deleted));
  }

  public static OperationResult rejected(
      ErrorCode code, String message, long version, long revision) {
    return of(it ->
        it.getRejectedBuilder()
            .setCode(code)
            .setMessage(message)
            .setCurrentVersion(version)
            .setCurrentRevision(revision));
  }
}
