package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import org.junit.jupiter.api.Test;

class LockWritesTest {
  @Test
  void aNestedWriteOfALockNeedsAMajorityIfItRan() throws Exception {
    Operation operation = nested("then { put { key: 'a/.lock' keep_lease: true } }");
    assertTrue(LockWrites.needsMajority(operation, result("succeeded: true results { put {} }")));
    assertFalse(LockWrites.needsMajority(operation, result("")));
  }

  @Test
  void aRangeComparisonIsNeverUrgent() throws Exception {
    String put = "then { put { key: 'a/.lock' lease_id: 7 } }";
    assertEquals(WritePriority.URGENT, LockWrites.priority(nested(put)));
    assertEquals(WritePriority.NORMAL, LockWrites.priority(nested("compares { end: '' } " + put)));
  }

  private static Operation nested(String body) throws Exception {
    return TextFormat.parse(
        "transaction { otherwise { transaction { " + body + " } } }", Operation.class);
  }

  private static OperationResult result(String body) throws Exception {
    return TextFormat.parse(
        "transaction { results { transaction { " + body + " } } }", OperationResult.class);
  }
}
