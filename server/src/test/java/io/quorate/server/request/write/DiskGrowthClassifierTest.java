package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteRequest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskGrowthClassifierTest {
  @Test
  void deletesDoNotNeedSpace() {
    var put = Operation.newBuilder().setPut(Put.getDefaultInstance());
    var delete = Operation.newBuilder().setDelete(Delete.getDefaultInstance());
    assertGrows(true, Operation.newBuilder().setPut(Put.getDefaultInstance()));
    assertGrows(false, Operation.newBuilder().setDelete(Delete.getDefaultInstance()));
    assertGrows(false, Operation.newBuilder().setDeleteRange(DeleteRange.getDefaultInstance()));
    assertGrows(false, Operation.newBuilder().setLeaseRevoke(LeaseRevoke.getDefaultInstance()));
    assertGrows(
        false, Operation.newBuilder().setTransaction(Transaction.newBuilder().addThen(delete)));
    assertGrows(
        true,
        Operation.newBuilder()
            .setTransaction(Transaction.newBuilder().addThen(delete).addOtherwise(put)));
  }

  @Test
  void onlyReplacingAnExistingKeyOfALockNeedsNoSpace() throws TextFormat.ParseException {
    String claim =
        """
        transaction {
          compares { key: 'a/.waiters/7' create_revision: 5 }
          then { delete { key: 'a/.waiters/7' } }
          then { put { key: 'a/.lock' value: 'v' lease_id: 7 } }
        }
        """;
    assertGrows(false, TextFormat.parse(claim, Operation.class).toBuilder());
    for (String other :
        List.of(
            claim.replace("revision: 5", "revision: 0"),
            claim.replace("revision: 5", "revision: 5 relation: LESS"),
            claim.replace("revision: 5", "revision: 5 end: ''"),
            claim.replace("value: 'v'", "keep_value: true"),
            "transaction { then { " + claim + " } }",
            claim.replace("delete", "get"),
            claim.replace(".lock", "data"),
            claim.replace("'v'", "'" + "v".repeat(4097) + "'"))) {
      assertGrows(true, TextFormat.parse(other, Operation.class).toBuilder());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true, session_id: 1 operation { transaction { otherwise { get {} } } }",
    "true, idempotency_key {} operation { get_range {} }",
    "true, operation { transaction { replay {} } }",
    "false, operation { transaction { then { delete {} } otherwise { get {} } } }",
    "false, session_id: 1 operation { delete { return_previous: true } }"
  })
  void aRecordedCopyOfStoredDataNeedsSpace(boolean expected, String write) throws Exception {
    assertEquals(
        expected, DiskGrowthClassifier.needsSpace(TextFormat.parse(write, WriteRequest.class)));
  }

  private static void assertGrows(boolean expected, Operation.Builder operation) {
    assertEquals(expected, DiskGrowthClassifier.needsSpace(operation.build()), operation::toString);
  }
}
