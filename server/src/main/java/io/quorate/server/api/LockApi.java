package io.quorate.server.api;

import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReleaseLockReply;
import io.quorate.proto.v1.ReleaseLockRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Grants and releases locks with the caller's own permissions; see lock.proto. Failures are
 * reported as {@link RequestException}, and every call may be repeated after a failure.
 * Thread-safe; never blocks.
 */
public interface LockApi {
  int MAX_WAIT_MS = 60_000;

  /**
   * Joins the lock's queue if necessary, and waits for the lock. Fails with {@code NOT_FOUND} if
   * the lease has ended. Cancel the future when the caller disconnects; the lease keeps its place.
   *
   * @param context its remaining time limits each read and write, and does not include the wait
   */
  CompletableFuture<AcquireLockReply> acquire(AcquireLockRequest request, RequestContext context);

  /**
   * Serves a request for which there is no capacity to wait. It succeeds if the lock is free, and
   * otherwise fails with {@code rejection} and does not join the queue.
   */
  default CompletableFuture<AcquireLockReply> acquireIfFree(
      AcquireLockRequest request, RequestContext context, LimitExceededException rejection) {
    return acquire(request.toBuilder().clearWaitMs().build(), context)
        .thenApply(reply -> {
          if (!reply.getAcquired()) {
            throw rejection;
          }
          return reply;
        });
  }

  /** Releases the lock if the lease holds it, and otherwise removes the lease from the queue. */
  CompletableFuture<ReleaseLockReply> release(ReleaseLockRequest request, RequestContext context);

  /** Reads the holder's record, whose {@link KeyValue#getCreateRevision} is the fencing token. */
  CompletableFuture<ReadReply> holder(String name, ReadOptions options, RequestContext context);
}
