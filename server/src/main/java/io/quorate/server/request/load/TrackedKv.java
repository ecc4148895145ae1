package io.quorate.server.request.load;

import com.google.common.base.Ascii;
import com.google.protobuf.Message;
import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SlowRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RecordSink;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.api.WriteApi;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports each read, write and watch to a {@link LoadTracker}. A forwarded write counts on the node
 * that the client contacted, and the leader adds only its execution time. Thread-safe.
 */
record TrackedKv(KvApi api, LoadTracker tracker) implements WriteApi, ReadApi, WatchApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    var batch = new Batch(context.caller());
    List<RequestTimer> timers = new ArrayList<>(writes.size());
    IdentityHashMap<WriteRequest, RequestTimer> byWrite = new IdentityHashMap<>(writes.size());
    for (WriteRequest write : writes) {
      timers.add(new RequestTimer(context.traceOf(write), 1));
      byWrite.put(write, timers.getLast());
    }
    var lookup = new WriteTimers(context, byWrite);
    RequestContext timed = context.withTrace(lookup);
    var replies = new ArrayList<>(api.writes().writeAll(writes, timed, replyExecutor));
    // A write that waits must not keep the other writes of its batch in memory.
    lookup.timers = null;
    for (int i = 0; i < replies.size(); i++) {
      Operation operation = writes.get(i).getOperation();
      replies.set(
          i, batch.track(writes.get(i), operation.getKindCase(), timers.get(i), replies.get(i)));
    }
    return replies;
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    if (context.caller().origin() == Caller.Origin.SELF) {
      return api.reads().read(request, context);
    }
    var batch = new Batch(context.caller());
    var timer = new RequestTimer(context.trace(), 1);
    var reply = api.reads().read(request, context.withTrace(timer));
    if (request.hasHistory()) {
      // etcd's API makes this read as a step of another request, so only its execution time counts.
      return reply.whenComplete(
          (_, _) -> tracker.add(batch.client, List.of(), timer.cost(0, 0), tracker.now()));
    }
    RecordSink sink = context.sink();
    return batch.track(
        request, request.getKindCase(), timer, reply, sink == null ? () -> 0 : sink::bytes);
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    var batch = new Batch(context.caller());
    var timer = new RequestTimer(context.trace(), gets.size());
    var served = api.reads().readAll(gets, context.withTrace(timer), replyExecutor);
    var replies = new ArrayList<>(served);
    replies.add(replies.removeLast().whenComplete((_, _) -> batch.trackAll(gets, timer, served)));
    return replies;
  }

  @Override
  public CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    var opened = api.watches().watch(request, context);
    Caller caller = context.caller();
    if (caller.origin() == Caller.Origin.SELF) {
      return opened;
    }
    Target target = Target.of(request);
    tracker.add(
        caller.id(),
        List.of(target),
        new Cost(1, request.getSerializedSize(), 0, 0),
        tracker.now());
    return opened.thenApply(stream -> {
      var watch = new TrackedWatch(stream, caller, target, tracker);
      tracker.watches.add(watch);
      return watch;
    });
  }

  /** Finds the timer of each write while its batch is being submitted. */
  private static final class WriteTimers implements RequestTrace {
    private final RequestContext context;
    volatile @Nullable IdentityHashMap<WriteRequest, RequestTimer> timers;

    WriteTimers(RequestContext context, IdentityHashMap<WriteRequest, RequestTimer> timers) {
      this.context = context;
      this.timers = timers;
    }

    @Override
    public @Nullable RequestTrace of(WriteRequest write) {
      var known = timers;
      RequestTimer timer = known == null ? null : known.get(write);
      return timer == null ? context.traceOf(write) : timer;
    }

    @Override
    public PhaseSpan start(Phase phase, long startNanos) {
      return new RequestTimer(context.trace(), 1).start(phase, startNanos);
    }
  }

  /** The requests that one caller has submitted together. */
  private final class Batch {
    private final long startNanos = tracker.now();
    private final ClientId client;
    private final boolean forwarded;

    Batch(Caller caller) {
      this.client = caller.id();
      this.forwarded = caller.isNode();
    }

    /** Gets normally complete together, so one callback for all of them saves most of the cost. */
    void trackAll(
        List<ReadRequest> gets, RequestTimer timer, List<CompletableFuture<ReadReply>> replies) {
      long now = tracker.now();
      long nanos = timer.cost(1, 0).nanos();
      for (int i = 0; i < gets.size(); i++) {
        ReadRequest get = gets.get(i);
        CompletableFuture<ReadReply> reply = replies.get(i);
        if (reply.state() == Future.State.SUCCESS && now - startNanos < tracker.slowNanos) {
          long bytes = (long) get.getSerializedSize() + reply.resultNow().getSerializedSize();
          tracker.add(client, Target.allOf(get), new Cost(1, bytes, nanos, 0), now);
        } else {
          var _ = track(get, get.getKindCase(), timer, reply);
        }
      }
    }

    <R extends Message> CompletableFuture<R> track(
        Message request, Enum<?> operation, RequestTimer timer, CompletableFuture<R> result) {
      return track(request, operation, timer, result, () -> 0);
    }

    <R extends Message> CompletableFuture<R> track(
        Message request,
        Enum<?> operation,
        RequestTimer timer,
        CompletableFuture<R> result,
        LongSupplier furtherBytes) {
      return result.whenComplete((reply, failure) -> {
        long now = tracker.now();
        long bytes = request.getSerializedSize() + (reply == null ? 0L : reply.getSerializedSize());
        Cost cost = forwarded ? timer.cost(0, 0) : timer.cost(1, bytes + furtherBytes.getAsLong());
        List<Target> targets =
            request instanceof WriteRequest write
                ? Target.allOf(write.getOperation())
                : Target.allOf((ReadRequest) request);
        tracker.add(client, targets, cost, now);
        if ((now - startNanos >= tracker.slowNanos || SlowRequests.scansMuch(operation, cost))
            && tracker.slow.sample(client, operation, now)) {
          long micros = (now - startNanos) / 1000;
          var slow =
              SlowRequest.newBuilder()
                  .setClient(client)
                  .setOperation(Ascii.toLowerCase(operation.name()))
                  .addAllFields(SlowRequests.fields(request))
                  .setOutcome(Ascii.toLowerCase(outcome(reply, failure)))
                  .setDurationMicros(micros)
                  .addAllPhases(timer.phases(micros))
                  .setLoad(cost.toProto());
          if (!targets.isEmpty()) {
            slow.setTarget(targets.getFirst().toProto());
          }
          tracker.slow.add(slow, forwarded);
        }
      });
    }
  }

  private static String outcome(@Nullable Message reply, @Nullable Throwable failure) {
    if (failure != null) {
      return ExceptionCauses.of(failure) instanceof RequestException e
          ? e.error().getCode().name()
          : "internal";
    }
    return reply instanceof WriteReply write && write.getResult().hasRejected()
        ? write.getResult().getRejected().getCode().name()
        : "ok";
  }
}
