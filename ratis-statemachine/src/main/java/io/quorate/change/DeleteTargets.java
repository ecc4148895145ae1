package io.quorate.change;

import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.TransactionResult;
import io.quorate.proto.v1.WriteTarget;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Determines the keys and documents that an operation tried to delete, whether or not they existed.
 * Writes that a failover rolled back can be replayed later. The change log records these delete
 * attempts so that such a replay does not restore a key that a client has deleted in the meantime.
 */
public final class DeleteTargets {
  private DeleteTargets() {}

  /**
   * Returns the keys and documents that an operation tried to delete. The list is empty if the
   * operation was rejected, or if its changes already show all of them.
   */
  public static List<WriteTarget> of(Operation operation, OperationResult result) {
    if (result.hasTransaction()) {
      return ofSteps(operation.getTransaction(), result.getTransaction());
    }
    OperationInfo info = OperationInfo.of(operation);
    if (info.effect() != OperationInfo.Effect.DELETE || result.hasRejected()) {
      return List.of();
    }
    boolean allExisted =
        switch (info.scope()) {
          case KEYS -> result.getDelete().getDeleted();
          case KEY_RANGE -> false;
          case DOCUMENTS -> result.getDeleteDocuments().getDeleted() == info.ids().size();
          case COLLECTION, TRANSACTION, LEASE, SESSION, HISTORY -> true;
        };
    return allExisted ? List.of() : info.targets();
  }

  private static List<WriteTarget> ofSteps(Transaction transaction, TransactionResult result) {
    List<Operation> steps = OperationInfo.branch(transaction, result.getSucceeded());
    return IntStream.range(0, result.getResultsCount())
        .boxed()
        .flatMap(i -> of(steps.get(i), result.getResults(i)).stream())
        .toList();
  }
}
