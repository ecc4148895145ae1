package io.quorate.server.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records a server span for each sampled read and write. It runs after authorization, so callers
 * without access cannot make the node export spans. Thread-safe; never blocks.
 *
 * @param startsTraces whether client requests without a trace context may be sampled
 */
record TracedKv(KvApi api, Tracer tracer, boolean startsTraces) implements WriteApi, ReadApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    List<WriteRequest> passed = new ArrayList<>(writes);
    Map<Integer, RequestSpan> sampled = new HashMap<>();
    Map<TraceContext, RequestSpan> byContext = new HashMap<>();
    for (int i = 0; i < writes.size(); i++) {
      WriteRequest write = writes.get(i);
      TraceContext parent = write.hasTrace() ? write.getTrace() : context.traceParent();
      RequestSpan span = start(write.getOperation().getKindCase(), parent, context.caller());
      if (span != null) {
        // The new context identifies the write in later steps, which may copy the request.
        TraceContext own = TraceContextCodec.encode(span.span());
        passed.set(i, write.toBuilder().setTrace(own).build());
        sampled.put(i, span);
        byContext.put(own, span);
      }
    }
    if (sampled.isEmpty()) {
      return api.writes().writeAll(writes, context, replyExecutor);
    }
    RequestContext traced = context.withTrace(new BatchTrace(tracer, byContext));
    var replies =
        new ArrayList<>(
            AsyncCalls.callAll(
                writes.size(), () -> api.writes().writeAll(passed, traced, replyExecutor)));
    sampled.forEach((i, span) ->
        replies.set(
            i, replies.get(i).whenComplete((reply, failure) -> endWrite(span, reply, failure))));
    return replies;
  }

  private static void endWrite(
      RequestSpan request, @Nullable WriteReply reply, @Nullable Throwable failure) {
    Span span = request.span();
    if (reply == null) {
      request.setOutcome(
          failure != null && ExceptionCauses.of(failure) instanceof RequestException failed
              ? failed.error().getOutcome()
              : Outcome.UNKNOWN);
    } else {
      span.setAttribute("quorate.duplicate", reply.getDuplicate());
      if (reply.getResult().hasRejected()) {
        // A rejection such as a failed precondition is a result, and not a failure of the node.
        span.setAttribute(
            "db.response.status_code", reply.getResult().getRejected().getCode().name());
        request.setOutcome(Outcome.NOT_APPLIED);
      } else if (reply.getTentative()) {
        span.setAttribute("quorate.outcome", "tentative");
      } else {
        request.setOutcome(Outcome.APPLIED);
      }
    }
    request.end(System.nanoTime(), failure);
  }

  @Override
  public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext context) {
    return traceReads(
            List.of(request), context, traced -> List.of(api.reads().read(request, traced)))
        .getFirst();
  }

  @Override
  public List<CompletableFuture<ReadReply>> readAll(
      List<ReadRequest> gets, RequestContext context, Executor replyExecutor) {
    return traceReads(gets, context, traced -> api.reads().readAll(gets, traced, replyExecutor));
  }

  private List<CompletableFuture<ReadReply>> traceReads(
      List<ReadRequest> reads,
      RequestContext context,
      Function<RequestContext, List<CompletableFuture<ReadReply>>> serve) {
    Map<Integer, RequestSpan> sampled = new HashMap<>();
    Map<TraceContext, RequestSpan> byContext = new HashMap<>();
    for (int i = 0; i < reads.size(); i++) {
      ReadRequest read = reads.get(i);
      TraceContext parent = read.hasTrace() ? read.getTrace() : context.traceParent();
      RequestSpan span = start(read.getKindCase(), parent, context.caller());
      if (span != null) {
        sampled.put(i, span);
        byContext.put(TraceContextCodec.encode(span.span()), span);
      }
    }
    if (sampled.isEmpty()) {
      return serve.apply(context);
    }
    RequestContext traced = context.withTrace(new BatchTrace(tracer, byContext));
    var replies = new ArrayList<>(AsyncCalls.callAll(reads.size(), () -> serve.apply(traced)));
    sampled.forEach((i, span) ->
        replies.set(
            i, replies.get(i).whenComplete((_, failure) -> span.end(System.nanoTime(), failure))));
    return replies;
  }

  /** Starts the span of a request, or returns null if the request is not sampled. */
  private @Nullable RequestSpan start(Enum<?> kind, @Nullable TraceContext parent, Caller caller) {
    Context remote = TraceContextCodec.decode(parent);
    SpanContext remoteSpan = Span.fromContext(remote).getSpanContext();
    // Only the node that a client contacts starts traces, so that a write is sampled at most once.
    boolean mayStartTrace = startsTraces && caller.origin() == Caller.Origin.CLIENT;
    if (!(remoteSpan.isValid() ? remoteSpan.isSampled() : mayStartTrace)) {
      return null;
    }
    String operation = RequestSpan.label(kind);
    var span =
        RequestSpan.start(
            tracer
                .spanBuilder(operation)
                .setParent(remote)
                .setSpanKind(SpanKind.SERVER)
                .setAttribute("db.system.name", "quorate")
                .setAttribute("db.operation.name", operation));
    return span.span().isRecording() ? span : null;
  }
}
