package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionOperation;
import org.junit.jupiter.api.Test;

class DiskGrowthClassifierTest {
  @Test
  void deletesDoNotNeedSpace() {
    var put = TransactionOperation.newBuilder().setPut(Put.getDefaultInstance());
    var delete = TransactionOperation.newBuilder().setDelete(Delete.getDefaultInstance());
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

  private static void assertGrows(boolean expected, Operation.Builder operation) {
    assertEquals(expected, DiskGrowthClassifier.needsSpace(operation.build()), operation::toString);
  }
}
