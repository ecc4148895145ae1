package io.quorate.server.request.lock;

import static io.quorate.lease.LockKeyFormat.MAX_VALUE_BYTES;

import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ReleaseLockReply;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.Caller;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.VirtualThreadExecutor;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Authorizer.Registration;
import io.quorate.server.security.ClientLimiter;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;

/** The entry point for lock requests on a node, shared by gRPC and HTTP. Thread-safe. */
public final class LockService implements LockApi, AutoCloseable {
  /** The estimated memory of a request and its virtual thread. */
  private static final int REQUEST_BYTES = 8 << 10;

  private final KvApi kv;
  private final LongUnaryOperator epochOfRevision;
  private final VirtualThreadExecutor threads = new VirtualThreadExecutor("quorate-lock-");
  private final LockQueues queues;
  private final ClientLimiter waits;
  private final RequestMemoryLimiter limiter;

  /**
   * Creates the service.
   *
   * @param kv performs the reads and writes of callers, and must check their permissions
   * @param watches follows the queues for this node itself; callers never receive its events
   * @param epochOfRevision returns the epoch that assigned a revision, or 0 unless that is the
   *     latest epoch
   */
  public LockService(
      KvApi kv,
      WatchApi watches,
      ClientLimits waits,
      RequestMemoryLimiter limiter,
      LongUnaryOperator epochOfRevision) {
    this.waits =
        new ClientLimiter(
            "waiting lock requests",
            waits.withinHeap(REQUEST_BYTES),
            "lock.max_waits_per_client",
            "lock.max_waits_per_node and memory.budget");
    this.kv = kv;
    this.limiter = limiter;
    this.epochOfRevision = epochOfRevision;
    this.queues = new LockQueues(watches, threads, limiter);
  }

  @Override
  public CompletableFuture<AcquireLockReply> acquire(
      AcquireLockRequest request, RequestContext context) {
    return AsyncCalls.call(() -> {
      validate(request);
      var acquisition =
          new Acquisition(request, new LockStore(kv, context), queues, epochOfRevision);
      var reply = new CompletableFuture<AcquireLockReply>();
      Registration slot;
      try {
        slot = admit(request, context.caller());
      } catch (LimitExceededException e) {
        return acquireIfFree(request, context, e);
      }
      // The executor rejects a task only after close(), when the count no longer matters.
      threads.execute(() -> run(acquisition, slot, reply));
      return reply;
    });
  }

  /** Counts a request that may wait. Any other is short, and is limited only by its memory. */
  private Registration admit(AcquireLockRequest request, Caller caller) {
    if (request.getWaitMs() > 0) {
      return waits.acquire(caller.userOrHost());
    }
    var memory = limiter.open(caller.client().with(Priority.URGENT));
    memory.grow(REQUEST_BYTES);
    return memory::close;
  }

  private void run(
      Acquisition acquisition, Registration slot, CompletableFuture<AcquireLockReply> reply) {
    Thread thread = Thread.currentThread();
    NodeThreads.whenDone(
        reply,
        (_, _) -> {
          if (reply.isCancelled()) {
            thread.interrupt();
          }
        });
    try {
      reply.complete(acquisition.run());
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
    } finally {
      slot.close();
    }
  }

  @Override
  public CompletableFuture<ReleaseLockReply> release(
      ReleaseLockRequest request, RequestContext context) {
    return AsyncCalls.call(() -> {
      LockKeys keys = LockKeys.of(request.getName());
      long lease = request.getLeaseId();
      validateLease(lease);
      // If the next waiter's claim follows, the release waits for it to share its log entry.
      CompletableFuture<WriteReply> write =
          new LockStore(kv, context).write(keys.release(lease), queues.canHandOver(keys, lease));
      if (!write.isCompletedExceptionally()) {
        queues.handOver(keys, lease);
      }
      return write.thenApply(reply ->
          ReleaseLockReply.newBuilder()
              .setReleased(reply.getResult().getTransaction().getSucceeded())
              .build());
    });
  }

  @Override
  public CompletableFuture<ReadReply> holder(
      String name, ReadOptions options, RequestContext context) {
    return AsyncCalls.call(() -> {
      var get = Get.newBuilder().setKey(LockKeys.of(name).holder());
      return kv.reads()
          .read(ReadRequest.newBuilder().setOptions(options).setGet(get).build(), context)
          .thenApply(reply ->
              reply.getGet().getKv().getLeaseId() != 0
                  ? reply
                  : reply.toBuilder().setGet(GetResult.getDefaultInstance()).build());
    });
  }

  private static void validate(AcquireLockRequest request) {
    validateLease(request.getLeaseId());
    RequestException.checkRange("wait_ms", request.getWaitMs(), 0, MAX_WAIT_MS);
    if (request.getValue().size() > MAX_VALUE_BYTES) {
      throw RequestException.tooLarge(
          "the value of a lock must have at most %d bytes; found %d"
              .formatted(MAX_VALUE_BYTES, request.getValue().size()));
    }
  }

  private static void validateLease(long lease) {
    if (lease == 0) {
      throw RequestException.invalid("a lock requires a lease; grant one and pass its ID");
    }
  }

  /** Fails the waiting requests with {@code UNAVAILABLE}. Their leases keep their places. */
  @Override
  public void close() {
    threads.close();
  }
}
