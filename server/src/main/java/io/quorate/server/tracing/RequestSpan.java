package io.quorate.server.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A span whose times are given as {@link System#nanoTime} values, so that a phase can be recorded
 * after it has ended. Thread-safe.
 *
 * @param epochOffsetNanos the difference between the wall clock and {@code nanoTime}. A span shares
 *     it with its children, so that their times are consistent
 */
record RequestSpan(Span span, long epochOffsetNanos) {
  static RequestSpan start(SpanBuilder builder) {
    long now = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
    long offset = now - System.nanoTime();
    return new RequestSpan(
        builder.setStartTimestamp(now, TimeUnit.NANOSECONDS).startSpan(), offset);
  }

  RequestSpan startChild(SpanBuilder builder, long startNanos) {
    Span child =
        builder
            .setParent(Context.root().with(span))
            .setStartTimestamp(epochOffsetNanos + startNanos, TimeUnit.NANOSECONDS)
            .startSpan();
    return new RequestSpan(child, epochOffsetNanos);
  }

  /** Ends the span. The message of a failure is omitted, because it may quote a key. */
  void end(long endNanos, @Nullable Throwable failure) {
    if (failure != null) {
      Throwable cause = ExceptionCauses.of(failure);
      span.setStatus(StatusCode.ERROR)
          .setAttribute(
              "error.type",
              cause instanceof RequestException failed
                  ? failed.error().getCode().name()
                  : cause.getClass().getName());
    }
    span.end(epochOffsetNanos + endNanos, TimeUnit.NANOSECONDS);
  }

  /** Records whether a write took effect. */
  void setOutcome(Outcome outcome) {
    boolean known = outcome == Outcome.APPLIED || outcome == Outcome.NOT_APPLIED;
    span.setAttribute("quorate.outcome", known ? label(outcome) : "unknown");
  }

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
