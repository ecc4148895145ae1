package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.KvOperation;
import io.quorate.command.Result;
import io.quorate.lease.LockKeyFormat;

/**
 * Recognizes the writes that grant or extend a lock. They need a majority in every mode, or else an
 * isolated primary could keep a lock alive that its successor has given to another client.
 */
final class LockWrites {
  private LockWrites() {}

  /** Decides by the recorded result, so that a deduplicated retry is treated like the original. */
  static boolean needsMajority(Command command, Result result) {
    return switch (result) {
      case Result.LeaseDone lease -> lease.usedByLock();
      case Result.Resolved(_, Result.LeaseDone lease, _, _) -> lease.usedByLock();
      case Result.PutDone _ -> command instanceof KvOperation.Put put && writesLockKey(put);
      case Result.TransactionDone done ->
          command instanceof KvOperation.Transaction transaction
              && (done.succeeded() ? transaction.then() : transaction.otherwise())
                  .stream().anyMatch(LockWrites::writesLockKey);
      default -> false;
    };
  }

  private static boolean writesLockKey(KvOperation.Step step) {
    return step instanceof KvOperation.Put put
        && put.leaseId() != 0
        && LockKeyFormat.matches(put.key());
  }
}
