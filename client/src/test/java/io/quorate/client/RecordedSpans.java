package io.quorate.client;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.propagation.ContextPropagators;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Records the client's spans, because the client module has the OpenTelemetry API but no SDK. */
final class RecordedSpans implements OpenTelemetry {
  static final SpanContext CONTEXT =
      SpanContext.create(
          "0af7651916cd43dd8448eb211c80319c",
          "b7ad6b7169203331",
          TraceFlags.getSampled(),
          TraceState.builder().put("vendor", "1").build());

  private final List<Recorded> ended = new CopyOnWriteArrayList<>();

  /** Whether ending a span throws, like a faulty span processor. */
  volatile boolean failOnEnd;

  /** Returns the spans that have ended. */
  List<Recorded> all() {
    return List.copyOf(ended);
  }

  @Override
  public TracerProvider getTracerProvider() {
    return TracerProvider.noop();
  }

  @Override
  public ContextPropagators getPropagators() {
    return ContextPropagators.noop();
  }

  @Override
  public Tracer getTracer(String scope) {
    return name -> new Recorded().as(SpanBuilder.class);
  }

  /** The state of one span, which implements both the span and its builder. */
  final class Recorded implements InvocationHandler {
    final Map<String, Object> attributes = new ConcurrentHashMap<>();

    /** The name of each event, followed by its error type if it has one. */
    final List<String> events = new CopyOnWriteArrayList<>();

    private <T> T as(Class<T> type) {
      return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
        throws Throwable {
      switch (method.getName()) {
        case "startSpan" -> {
          return as(Span.class);
        }
        case "getSpanContext" -> {
          return CONTEXT;
        }
        case "isRecording" -> {
          return true;
        }
        case "storeInContext" -> {
          return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        case "setAttribute" -> attributes.put(arguments[0].toString(), arguments[1]);
        case "addEvent" -> {
          var error = ((Attributes) arguments[1]).get(AttributeKey.stringKey("error.type"));
          events.add(arguments[0] + (error == null ? "" : " " + error));
        }
        case "end" -> {
          if (failOnEnd) {
            throw new IllegalStateException("the span processor is faulty");
          }
          ended.add(this);
        }
        default -> {}
      }
      return method.getReturnType() == void.class ? null : proxy;
    }
  }
}
