package io.quorate.server.etcd;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Serves the gets or puts that arrive together on one gRPC connection as a batch, as a native
 * stream does. Gets then share one consistency check and one snapshot, and puts share one message
 * to the leader and one log entry. Thread-safe.
 */
final class RequestBatcher<Q, R> {
  private static final int MAX_REQUESTS = 64;

  private interface Target<Q, R> {
    List<CompletableFuture<R>> serve(List<Q> requests, RequestContext context, Executor replies);
  }

  /** The properties that the requests of a batch have in common. */
  private record Key(Executor loop, Caller caller, Object options) {}

  private record Pending<Q, R>(Q request, RequestContext context, CompletableFuture<R> reply) {}

  private final Target<Q, R> target;
  private final RequestMemoryLimiter limiter;

  /** The batches that have not started. Only its own event loop accesses a batch. */
  private final Map<Key, List<Pending<Q, R>>> batches = new ConcurrentHashMap<>();

  private RequestBatcher(Target<Q, R> target, RequestMemoryLimiter limiter) {
    this.target = target;
    this.limiter = limiter;
  }

  static KvApi decorate(KvApi api, RequestMemoryLimiter limiter) {
    return api.withReads(batching(api.reads(), limiter))
        .withWrites(batching(api.writes(), limiter));
  }

  private static ReadApi batching(ReadApi reads, RequestMemoryLimiter limiter) {
    var gets = new RequestBatcher<ReadRequest, ReadReply>(reads::readAll, limiter);
    return (request, context) -> {
      if (!request.hasGet() || ReadApi.mayTakeLong(request) || !isOnEventLoop()) {
        return reads.read(request, context);
      }
      // A batch rejects the gets that exceed its size limit, and etcd's clients would not retry
      // them.
      return gets.add(request, request.getOptions().getConsistency(), context)
          .exceptionallyCompose(failure ->
              EtcdError.hasCode(failure, ErrorCode.OVERLOADED)
                  ? reads.read(request, context)
                  : CompletableFuture.failedFuture(failure));
    };
  }

  private static WriteApi batching(WriteApi writes, RequestMemoryLimiter limiter) {
    var puts = new RequestBatcher<WriteRequest, WriteReply>(writes::writeAll, limiter);
    return (requests, context, replies) -> {
      WriteRequest write = Iterables.getOnlyElement(requests);
      Operation operation = write.getOperation();
      if (!operation.hasPut() || operation.getPut().getReturnPrevious() || !isOnEventLoop()) {
        return writes.writeAll(requests, context, replies);
      }
      // A put must not wait for a leader beyond its own deadline.
      int timeoutMs = (int) Math.max(1, context.deadline().remaining().toMillis());
      return List.of(puts.add(write.toBuilder().setTimeoutMs(timeoutMs).build(), replies, context));
    };
  }

  private static boolean isOnEventLoop() {
    return !AsyncCalls.eventLoop().equals(AsyncCalls.REPLIES);
  }

  private CompletableFuture<R> add(Q request, Object options, RequestContext context) {
    var key = new Key(AsyncCalls.eventLoop(), context.caller(), options);
    var pending = new Pending<Q, R>(request, context, new CompletableFuture<>());
    List<Pending<Q, R>> batch = batches.computeIfAbsent(key, _ -> new ArrayList<>());
    batch.add(pending);
    if (batch.size() == 1) {
      AsyncCalls.executeOrRun(
          key.loop,
          () -> {
            batches.remove(key);
            Lists.partition(batch, MAX_REQUESTS).forEach(part -> start(key, part));
          });
    }
    return pending.reply;
  }

  private void start(Key key, List<Pending<Q, R>> batch) {
    Deadline latest =
        batch.stream().map(each -> each.context.deadline()).reduce(Deadline::orLater).orElseThrow();
    var memory = limiter.open(key.caller.client());
    var context = new RequestContext(latest, key.caller, memory);
    var replies =
        AsyncCalls.callAll(
            batch.size(),
            () -> target.serve(Lists.transform(batch, Pending::request), context, key.loop));
    for (int i = 0; i < batch.size(); i++) {
      CompletableFuture<R> result = batch.get(i).reply;
      var _ =
          replies
              .get(i)
              .handle((reply, failure) ->
                  failure == null ? result.complete(reply) : result.completeExceptionally(failure));
    }
    NodeThreads.whenDone(
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)),
        (_, _) -> memory.close());
  }
}
