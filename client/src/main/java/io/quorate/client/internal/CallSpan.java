package io.quorate.client.internal;

import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.RequestListener;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.TraceContext;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The span of one {@link Call}, with events for its attempts. It records error codes but no error
 * messages, because a message may quote a key. Confined to the event loop once it is created.
 */
final class CallSpan {
  private static final Logger log = LoggerFactory.getLogger(CallSpan.class);
  private static final String NODE = "quorate.node";
  private static final String OUTCOME = "quorate.outcome";
  private static final String ERROR_TYPE = "error.type";

  private final Span span;
  private final String operation;
  private final boolean write;
  private final @Nullable RequestListener listener;
  private final long startNanos = System.nanoTime();
  private final @Nullable TraceContext context;
  private int attempts;
  private @Nullable Endpoint lastNode;

  CallSpan(Span span, String operation, boolean write, @Nullable RequestListener listener) {
    this.span = span;
    this.operation = operation;
    this.listener = listener;
    this.write = write;
    this.context = span.getSpanContext().isValid() ? encode(span) : null;
  }

  private static TraceContext encode(Span span) {
    var headers = new HashMap<String, String>();
    W3CTraceContextPropagator.getInstance()
        .inject(
            Context.root().with(span), headers, (unused, name, text) -> headers.put(name, text));
    return TraceContext.newBuilder()
        .setTraceparent(headers.getOrDefault("traceparent", ""))
        .setTracestate(headers.getOrDefault("tracestate", ""))
        .build();
  }

  /**
   * Returns the context to send with each attempt, or null if there is no trace. The context of an
   * unsampled trace is sent too, so that the nodes follow the application's decision.
   */
  @Nullable TraceContext context() {
    return context;
  }

  void onAttempt(Endpoint node) {
    attempts++;
    lastNode = node;
    if (span.isRecording()) {
      span.addEvent("attempt", Attributes.builder().put(NODE, node.name).build());
    }
  }

  void onOverdue(Endpoint node) {
    span.addEvent("attempt overdue", Attributes.builder().put(NODE, node.name).build());
  }

  void onConnectionLost(Endpoint node) {
    span.addEvent("connection lost", Attributes.builder().put(NODE, node.name).build());
  }

  void onError(Endpoint node, Error error) {
    lastNode = node;
    var event = Attributes.builder().put(NODE, node.name).put(ERROR_TYPE, error.getCode().name());
    if (write) {
      event.put(OUTCOME, label(ErrorMapper.outcome(error)));
    }
    span.addEvent("attempt failed", event.build());
  }

  void end(Response response) {
    lastNode = response.connection().node();
    end(response.reply().getWrite().getTentative() ? "tentative" : "applied");
    notifyListener(Optional.empty());
  }

  void end(QuorateException failure) {
    span.setStatus(StatusCode.ERROR)
        .setAttribute(ERROR_TYPE, failure.code().name())
        .setAttribute("db.response.status_code", failure.code().name());
    end(label(failure.outcome()));
    notifyListener(Optional.of(failure.code()));
  }

  private void notifyListener(Optional<ErrorCode> error) {
    if (listener == null) {
      return;
    }
    var duration = Duration.ofNanos(System.nanoTime() - startNanos);
    try {
      listener.onCompleted(new Results.CompletedRequest(operation, duration, attempts, error));
    } catch (RuntimeException e) {
      log.warn("the request listener failed", e);
    }
  }

  private void end(String outcome) {
    try {
      if (span.isRecording()) {
        span.setAttribute("quorate.attempts", attempts);
        if (write) {
          span.setAttribute(OUTCOME, outcome);
        }
        if (lastNode != null) {
          setServer(lastNode);
        }
      }
      span.end();
    } catch (RuntimeException e) {
      // Ending a span runs the application's span processors, which must not affect the call.
      log.warn("cannot end the span of a call", e);
    }
  }

  private void setServer(Endpoint node) {
    // The client has connected to this address, so it has the form host:port or [IPv6]:port.
    var address = node.address();
    var colon = address.lastIndexOf(':');
    var host = address.substring(0, colon).replace("[", "").replace("]", "");
    span.setAttribute(NODE, node.name)
        .setAttribute("server.address", host)
        .setAttribute("server.port", Integer.parseInt(address.substring(colon + 1)));
  }

  private static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
