package io.quorate.server.tracing;

import io.opentelemetry.exporter.internal.FailedExportException.HttpExportException;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one line when exports start to fail, and one when they succeed again. The lines omit the
 * endpoint, whose path may contain a credential. Thread-safe.
 */
final class MonitoredExporter implements SpanExporter {
  private static final Logger LOG = LoggerFactory.getLogger(Tracing.class);

  private final SpanExporter delegate;
  private final AtomicBoolean failing = new AtomicBoolean();

  MonitoredExporter(SpanExporter delegate) {
    this.delegate = delegate;
  }

  /** Returns whether the most recent export failed. */
  boolean isFailing() {
    return failing.get();
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    CompletableResultCode result = delegate.export(spans);
    return result.whenComplete(() -> onExported(result));
  }

  private void onExported(CompletableResultCode result) {
    boolean failedBefore = failing.getAndSet(!result.isSuccess());
    if (!result.isSuccess() && !failedBefore) {
      LOG.warn(
          "cannot export spans to tracing.endpoint ({}); they are dropped until the collector"
              + " accepts them again",
          reason(result.getFailureThrowable()));
    } else if (result.isSuccess() && failedBefore) {
      LOG.info("the collector at tracing.endpoint accepts spans again");
    }
  }

  private static String reason(@Nullable Throwable failure) {
    if (failure instanceof HttpExportException http) {
      var response = http.getResponse();
      if (response != null) {
        return "HTTP status " + response.getStatusCode();
      }
    }
    if (failure == null) {
      return "unknown cause";
    }
    return Objects.requireNonNullElse(failure.getCause(), failure).getClass().getSimpleName();
  }

  @Override
  public CompletableResultCode flush() {
    return delegate.flush();
  }

  @Override
  public CompletableResultCode shutdown() {
    return delegate.shutdown();
  }
}
