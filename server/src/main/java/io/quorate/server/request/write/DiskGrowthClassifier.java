package io.quorate.server.request.write;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteRequest;
import java.util.List;

/**
 * Determines whether a write increases disk usage. The leader rejects such writes when the
 * cluster's disks are full.
 */
final class DiskGrowthClassifier {
  private DiskGrowthClassifier() {}

  static boolean needsSpace(WriteRequest write) {
    Operation operation = write.getOperation();
    // A result that is recorded for retries contains a copy of everything that the write has read.
    boolean isRecorded = write.getSessionId() != 0 || write.hasIdempotencyKey();
    return needsSpace(operation)
        || operation.getTransaction().hasReplay()
        || (isRecorded && has(OperationInfo.Effect.READ, operation));
  }

  static boolean needsSpace(Operation operation) {
    if (!operation.hasTransaction()) {
      return stores(operation);
    }
    Transaction transaction = operation.getTransaction();
    return transaction.getOtherwiseList().stream().anyMatch(DiskGrowthClassifier::stores)
        || (transaction.getThenList().stream().anyMatch(DiskGrowthClassifier::stores)
            && !replacesLockKey(transaction));
  }

  private static boolean stores(Operation operation) {
    return has(OperationInfo.Effect.STORE, operation);
  }

  private static boolean has(OperationInfo.Effect effect, Operation operation) {
    return OperationInfo.steps(operation).stream()
        .anyMatch(step -> OperationInfo.of(step).effect() == effect);
  }

  /**
   * Returns whether a transaction deletes an existing key of a lock and writes one in its place, as
   * a waiter does to become the holder.
   */
  private static boolean replacesLockKey(Transaction transaction) {
    List<Operation> writes =
        transaction.getThenList().stream().filter(DiskGrowthClassifier::stores).toList();
    if (writes.size() != 1 || transaction.getComparesCount() == 0) {
      return false;
    }
    Compare exists = transaction.getCompares(0);
    Put put = writes.getFirst().getPut();
    return exists.getRelation() == Relation.EQUAL
        && exists.getCreateRevision() != 0
        && !exists.hasEnd()
        && isLockKey(exists.getKey())
        && transaction.getThenList().stream()
            .anyMatch(step -> step.getDelete().getKey().equals(exists.getKey()))
        && isLockKey(put.getKey())
        && !put.getKeepValue()
        && put.getLeaseId() != 0
        && put.getValue().size() <= LockKeyFormat.MAX_VALUE_BYTES;
  }

  private static boolean isLockKey(ByteString key) {
    return LockKeyFormat.matches(Bytes.wrap(key.toByteArray()));
  }
}
