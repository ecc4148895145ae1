package io.quorate.server.etcd;

import com.google.common.collect.Lists;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.rpc.AsyncCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Serves the gets that arrive together on one gRPC connection as a batch, as a native stream does.
 * They share one consistency check, one snapshot and their thread handoffs. Thread-safe.
 */
final class GetBatcher implements ReadApi {
  private static final int MAX_GETS = 64;

  /** The properties that the gets of a batch have in common. */
  private record Key(Executor loop, Caller caller, Consistency consistency) {}

  private record Pending(
      ReadRequest request, RequestContext context, CompletableFuture<ReadReply> reply) {}

  private final ReadApi reads;

  /** The batches that have not started. Only its own event loop accesses a batch. */
  private final Map<Key, List<Pending>> batches = new ConcurrentHashMap<>();

  GetBatcher(ReadApi reads) {
    this.reads = reads;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    Executor loop = AsyncCalls.eventLoop();
    if (!request.hasGet() || ReadApi.mayTakeLong(request) || loop.equals(AsyncCalls.REPLIES)) {
      return reads.read(request, context);
    }
    var key = new Key(loop, context.caller(), request.getOptions().getConsistency());
    var get = new Pending(request, context, new CompletableFuture<>());
    List<Pending> batch = batches.computeIfAbsent(key, _ -> new ArrayList<>());
    batch.add(get);
    if (batch.size() == 1) {
      AsyncCalls.executeOrRun(
          loop,
          () -> {
            batches.remove(key);
            Lists.partition(batch, MAX_GETS).forEach(part -> start(key, part));
          });
    }
    // A batch rejects the gets that exceed its size limit, and etcd's clients would not retry them.
    return get.reply.exceptionallyCompose(
        failure ->
            EtcdError.hasCode(failure, ErrorCode.OVERLOADED)
                ? reads.read(request, context)
                : CompletableFuture.failedFuture(failure));
  }

  private void start(Key key, List<Pending> gets) {
    Deadline latest =
        gets.stream().map(get -> get.context.deadline()).reduce(Deadline::orLater).orElseThrow();
    var memory = RequestMemoryLimiter.ofThisProcess().open(key.caller.client());
    var context = new RequestContext(latest, key.caller, memory);
    var replies =
        AsyncCalls.callAll(
            gets.size(),
            () -> reads.readAll(Lists.transform(gets, Pending::request), context, key.loop));
    for (int i = 0; i < gets.size(); i++) {
      CompletableFuture<ReadReply> result = gets.get(i).reply;
      var _ =
          replies
              .get(i)
              .handle(
                  (reply, failure) ->
                      failure == null
                          ? result.complete(reply)
                          : result.completeExceptionally(failure));
    }
    AsyncCalls.whenDone(
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)),
        (_, _) -> memory.close());
  }
}
