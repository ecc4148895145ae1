package io.quorate.server.tracing;

import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.quorate.proto.v1.TraceContext;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestTrace;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds phases to the spans of the sampled requests of a batch. A phase that the requests share,
 * such as a read barrier, appears in the trace of each.
 *
 * @param requests the spans by their own context, which each sampled write carries. The map is not
 *     empty and does not change
 */
record BatchTrace(Tracer tracer, Map<TraceContext, RequestSpan> requests) implements RequestTrace {
  @Override
  public @Nullable RequestTrace of(WriteRequest write) {
    RequestSpan span = requests.get(write.getTrace());
    return span == null ? null : new BatchTrace(tracer, Map.of(write.getTrace(), span));
  }

  @Override
  public PhaseSpan start(Phase phase, long startNanos) {
    String name = RequestSpan.label(phase).replace('_', ' ');
    SpanKind kind = phase == Phase.FORWARD ? SpanKind.CLIENT : SpanKind.INTERNAL;
    return new Children(
        requests.values().stream()
            .map(
                parent -> parent.startChild(tracer.spanBuilder(name).setSpanKind(kind), startNanos))
            .toList());
  }

  /** The spans of one phase, one for each request. */
  private record Children(List<RequestSpan> spans) implements PhaseSpan {
    @Override
    public PhaseSpan set(String attribute, long value) {
      spans.forEach(child -> child.span().setAttribute(attribute, value));
      return this;
    }

    @Override
    public PhaseSpan set(String attribute, Enum<?> value) {
      spans.forEach(child -> child.span().setAttribute(attribute, RequestSpan.label(value)));
      return this;
    }

    @Override
    public TraceContext context() {
      return TraceContextCodec.encode(spans.getFirst().span());
    }

    @Override
    public void end(long endNanos, @Nullable Throwable failure) {
      spans.forEach(child -> child.end(endNanos, failure));
    }
  }
}
