package io.quorate.client.internal;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.quorate.client.RequestListener;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.ReadRequest;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Starts a span for each request of an API call, following OpenTelemetry's semantic conventions for
 * database clients. Immutable.
 *
 * @param parent the context in which the application made the API call. It is captured once,
 *     because later requests of the same call start on the event loop
 * @param listener the listener to notify when a span ends, if any
 */
record CallTracer(Tracer tracer, Context parent, @Nullable RequestListener listener) {
  /** Returns null if the application has asked for neither spans nor a listener. */
  static @Nullable CallTracer of(
      @Nullable OpenTelemetry openTelemetry, @Nullable RequestListener listener) {
    if (openTelemetry == null && listener == null) {
      return null;
    }
    var provider = openTelemetry == null ? OpenTelemetry.noop() : openTelemetry;
    return new CallTracer(provider.getTracer("io.quorate.client"), Context.root(), listener);
  }

  /** Returns a tracer whose spans are children of the calling thread's current span. */
  CallTracer inCurrentContext() {
    return new CallTracer(tracer, Context.current(), listener);
  }

  /** Starts the span of a request, or returns null if the request only selects a connection. */
  @Nullable CallSpan start(Request request) {
    if (request instanceof Request.Write write) {
      return start(
          write.operation().getKindCase(), OperationInfo.of(write.operation()).collection(), true);
    } else if (request instanceof Request.Read read) {
      return start(read.request().getKindCase(), collection(read.request()), false);
    } else if (request instanceof Request.Page page) {
      return start(page.request().getKindCase(), "", false);
    }
    return null;
  }

  private CallSpan start(Enum<?> kind, String collection, boolean write) {
    var operation = kind.name().toLowerCase(Locale.ROOT);
    var span =
        tracer
            .spanBuilder(collection.isEmpty() ? operation : operation + " " + collection)
            .setParent(parent)
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute("db.system.name", "quorate")
            .setAttribute("db.operation.name", operation);
    if (!collection.isEmpty()) {
      span.setAttribute("db.collection.name", collection);
    }
    return new CallSpan(span.startSpan(), operation, write, listener);
  }

  private static String collection(ReadRequest read) {
    return switch (read.getKindCase()) {
      case LIST_COLLECTIONS -> read.getListCollections().getName();
      case GET_DOCUMENTS -> read.getGetDocuments().getCollection();
      case QUERY_DOCUMENTS -> read.getQueryDocuments().getCollection();
      case COUNT_DOCUMENTS -> read.getCountDocuments().getCollection();
      case SEARCH_DOCUMENTS -> read.getSearchDocuments().getCollection();
      default -> "";
    };
  }
}
