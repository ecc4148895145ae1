package io.quorate.server.request.write;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.WritePriority;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.TransactionResult;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Recognizes the writes that grant or extend a lock. They need a majority in every mode, or else an
 * isolated primary could keep a lock alive that its successor has given to another client.
 */
final class LockWrites {
  /** More than the size of any transaction of the lock service. */
  private static final int MAX_TRANSACTION_BYTES = 32 << 10;

  private static final ByteString HOLDER = ByteString.copyFromUtf8(LockKeyFormat.HOLDER);

  private LockWrites() {}

  /** Extends {@link WritePriority#of} to the transactions that use only the keys of locks. */
  static WritePriority priority(Operation operation) {
    if (!operation.hasTransaction() || operation.getSerializedSize() > MAX_TRANSACTION_BYTES) {
      return WritePriority.of(operation);
    }
    List<Operation> steps = OperationInfo.steps(operation);
    if (steps.isEmpty()
        || !steps.stream().map(OperationInfo::of).allMatch(LockWrites::usesLockKey)
        || OperationInfo.compares(operation).stream().anyMatch(Compare::hasEnd)) {
      return WritePriority.NORMAL;
    }
    // An acquisition either puts a key, or deletes at most its own waiter key.
    boolean deletesHolder =
        steps.stream().anyMatch(step -> step.getDelete().getKey().endsWith(HOLDER));
    return deletesHolder && steps.stream().noneMatch(LockWrites::writesLockKey)
        ? WritePriority.RELEASE
        : WritePriority.URGENT;
  }

  /** Decides by the recorded result, so that a deduplicated retry is treated like the original. */
  static boolean needsMajority(Operation operation, OperationResult result) {
    if (result.hasTransaction()) {
      TransactionResult outcome = result.getTransaction();
      List<Operation> steps =
          OperationInfo.branch(operation.getTransaction(), outcome.getSucceeded());
      return IntStream.range(0, Math.min(steps.size(), outcome.getResultsCount()))
          .anyMatch(i -> needsMajority(steps.get(i), outcome.getResults(i)));
    }
    return result.getLease().getUsedByLock()
        || result.getResolve().getResult().getLease().getUsedByLock()
        || (!result.hasRejected() && writesLockKey(operation));
  }

  private static boolean writesLockKey(Operation operation) {
    OperationInfo info = OperationInfo.of(operation);
    return info.usesLease() && usesLockKey(info);
  }

  private static boolean usesLockKey(OperationInfo info) {
    return info.scope() == OperationInfo.Scope.KEYS
        && info.keys().stream().map(Bytes::copyOf).anyMatch(LockKeyFormat::matches);
  }
}
