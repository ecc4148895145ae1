package io.quorate.server.request.write;

import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.api.RequestTrace.PhaseSpan;
import io.quorate.server.api.WriteApi;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Records the forwarding of writes, and makes it the parent of the leader's spans. Unsampled writes
 * keep their client's trace context. Thread-safe; never blocks.
 */
public record TracedForwarder(WriteApi forwarder) implements WriteApi {
  @Override
  public List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    if (context.trace() == null) {
      return forwarder.writeAll(writes, context, replyExecutor);
    }
    List<WriteRequest> forwarded = new ArrayList<>(writes);
    Map<Integer, PhaseSpan> spans = new HashMap<>();
    for (int i = 0; i < writes.size(); i++) {
      RequestTrace trace = context.traceOf(writes.get(i));
      if (trace != null) {
        PhaseSpan span = trace.start(Phase.FORWARD);
        TraceContext parent = span.context();
        if (parent != null) {
          forwarded.set(i, writes.get(i).toBuilder().setTrace(parent).build());
        }
        spans.put(i, span);
      }
    }
    var replies = new ArrayList<>(forwarder.writeAll(forwarded, context, replyExecutor));
    spans.forEach((i, span) -> replies.set(i, span.endWhenDone(replies.get(i))));
    return replies;
  }
}
