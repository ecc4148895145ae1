package io.quorate.server.request.write;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionOperation;
import java.util.List;

/**
 * Determines whether a write increases disk usage. The leader rejects such writes when the
 * cluster's disks are full.
 */
final class DiskGrowthClassifier {
  private DiskGrowthClassifier() {}

  static boolean needsSpace(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT, LEASE_GRANT, CREATE_COLLECTION, PUT_DOCUMENTS, UPDATE_DOCUMENTS -> true;
      case ALTER_COLLECTION -> operation.getAlterCollection().getAddIndexesCount() > 0;
      case TRANSACTION ->
          operation.getTransaction().getOtherwiseList().stream()
                  .anyMatch(DiskGrowthClassifier::writes)
              || (operation.getTransaction().getThenList().stream()
                      .anyMatch(DiskGrowthClassifier::writes)
                  && !replacesLockKey(operation.getTransaction()));
      case DELETE,
          DELETE_RANGE,
          LEASE_KEEP_ALIVE,
          LEASE_REVOKE,
          OPEN_SESSION,
          CLOSE_SESSION,
          RESOLVE,
          DROP_COLLECTION,
          DELETE_DOCUMENTS,
          KIND_NOT_SET ->
          false;
    };
  }

  private static boolean writes(TransactionOperation step) {
    return step.hasPut() || step.hasPutDocuments() || step.hasUpdateDocuments();
  }

  /**
   * Returns whether a transaction deletes an existing key of a lock and writes one in its place, as
   * a waiter does to become the holder.
   */
  private static boolean replacesLockKey(Transaction transaction) {
    List<TransactionOperation> writes =
        transaction.getThenList().stream().filter(DiskGrowthClassifier::writes).toList();
    if (writes.size() != 1 || transaction.getComparesCount() == 0) {
      return false;
    }
    Compare exists = transaction.getCompares(0);
    Put put = writes.getFirst().getPut();
    return exists.getRelation() == Relation.EQUAL
        && exists.getCreateRevision() != 0
        && isLockKey(exists.getKey())
        && transaction.getThenList().stream()
            .anyMatch(step -> step.getDelete().getKey().equals(exists.getKey()))
        && isLockKey(put.getKey())
        && put.getLeaseId() != 0
        && put.getValue().size() <= LockKeyFormat.MAX_VALUE_BYTES;
  }

  private static boolean isLockKey(ByteString key) {
    return LockKeyFormat.matches(Bytes.wrap(key.toByteArray()));
  }
}
