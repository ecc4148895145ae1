package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.KeyValue;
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

  public static OperationResult get(@Nullable KeyValue record) {
    return of(result -> {
      var get = result.getGetBuilder().setFound(record != null);
      if (record != null) {
        get.setKv(record.toProto());
      }
    });
  }

  public static OperationResult transaction(boolean succeeded, List<OperationResult> results) {
    return of(it -> it.getTransactionBuilder().setSucceeded(succeeded).addAllResults(results));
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
