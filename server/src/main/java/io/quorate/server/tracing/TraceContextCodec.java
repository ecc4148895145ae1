package io.quorate.server.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.quorate.proto.v1.TraceContext;
import java.util.HashMap;
import org.jspecify.annotations.Nullable;

/** Converts between the protocol's {@link TraceContext} and OpenTelemetry's context. */
final class TraceContextCodec {
  private static final String TRACEPARENT = "traceparent";
  private static final String TRACESTATE = "tracestate";

  /**
   * The longest value that is parsed, which is the length that W3C Trace Context asks vendors to
   * propagate. The limit keeps clients from filling the export queue with large spans.
   */
  private static final int MAX_LENGTH = 512;

  private static final W3CTraceContextPropagator W3C = W3CTraceContextPropagator.getInstance();

  private TraceContextCodec() {}

  /** Returns a context with the remote span, or without a span if the argument is not valid. */
  static Context decode(@Nullable TraceContext context) {
    return context == null
        ? Context.root()
        : W3C.extract(Context.root(), context, (_, name) -> field(context, name));
  }

  private static @Nullable String field(TraceContext context, String name) {
    String text = name.equals(TRACEPARENT) ? context.getTraceparent() : context.getTracestate();
    return text.isEmpty() || text.length() > MAX_LENGTH ? null : text;
  }

  static TraceContext encode(Span span) {
    var headers = new HashMap<String, String>();
    W3C.inject(Context.root().with(span), headers, (_, name, text) -> headers.put(name, text));
    return TraceContext.newBuilder()
        .setTraceparent(headers.getOrDefault(TRACEPARENT, ""))
        .setTracestate(headers.getOrDefault(TRACESTATE, ""))
        .build();
  }
}
