package io.quorate.server.request.write;

import io.quorate.command.Bytes;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;

/**
 * Recognizes the writes that grant or extend a lock. They need a majority in every mode, or else an
 * isolated primary could keep a lock alive that its successor has given to another client.
 */
final class LockWrites {
  private LockWrites() {}

  /** Decides by the recorded result, so that a deduplicated retry is treated like the original. */
  static boolean needsMajority(Operation operation, OperationResult result) {
    if (result.hasTransaction()) {
      return OperationInfo.branch(
              operation.getTransaction(), result.getTransaction().getSucceeded())
          .stream()
          .anyMatch(LockWrites::writesLockKey);
    }
    return result.getLease().getUsedByLock()
        || result.getResolve().getResult().getLease().getUsedByLock()
        || (!result.hasRejected() && writesLockKey(operation));
  }

  private static boolean writesLockKey(Operation operation) {
    OperationInfo info = OperationInfo.of(operation);
    return info.leaseId() != 0
        && info.keys().stream().map(Bytes::copyOf).anyMatch(LockKeyFormat::matches);
  }
}
