package io.quorate.server.http.route;

import io.quorate.proto.v1.IdempotencyKey;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.WriteApi;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * One request as the handler of its route sees it. Performs reads and writes with the request's
 * common parameters, and collects the status and the headers of the response. Thread-safe.
 */
public final class ApiCall {
  private final KvRequestExecutor requests;
  private final Request request;
  private final CallOptions options;
  private final @Nullable IdempotencyKey idempotencyKey;
  private final RequestContext context;
  private final Map<String, String> responseHeaders;
  private final Ticket ticket;
  private volatile int status;

  /**
   * Creates a call.
   *
   * @param status the default status of a successful response
   * @param responseHeaders a {@link ConcurrentHashMap} that receives the headers of the response
   */
  public ApiCall(
      KvRequestExecutor requests,
      Request request,
      CallOptions options,
      @Nullable IdempotencyKey idempotencyKey,
      RequestContext context,
      Ticket ticket,
      int status,
      Map<String, String> responseHeaders) {
    this.requests = requests;
    this.request = request;
    this.options = options;
    this.idempotencyKey = idempotencyKey;
    this.context = context;
    this.ticket = ticket;
    this.status = status;
    this.responseHeaders = responseHeaders;
  }

  /** Returns the caller, the memory reservation, and the deadline that {@code timeout_ms} sets. */
  public RequestContext context() {
    return context;
  }

  public Ticket ticket() {
    return ticket;
  }

  public CallOptions options() {
    return options;
  }

  /** Returns the node's data API. Throws UNAVAILABLE while the node is starting or stopping. */
  public KvApi api() {
    return requests.api().get();
  }

  /** Reads with the request's {@code consistency} and {@code token}. */
  public CompletableFuture<ReadReply> read(ReadRequest.Builder read) {
    if (options.read() != null) {
      read.setOptions(options.read());
    }
    if (!ReadApi.mayTakeLong(read)) {
      return api().reads().read(read.build(), context);
    }
    // The response waits for a canceled read to stop, because it releases the read's memory.
    var wanted = new CompletableFuture<Void>();
    var reply = api().reads().read(read.build(), context.withCancellation(wanted::isCancelled));
    var _ = cancelOnDisconnect(wanted);
    return reply.whenComplete((_, _) -> wanted.complete(null));
  }

  /**
   * Writes with the request's {@code concern} and idempotency key. Every write under {@code /v1}
   * passes through this method. The reply is never tentative, because a tentative write has no
   * revision yet.
   *
   * @return a future that fails with a RequestException if the operation is rejected
   */
  public CompletableFuture<WriteReply> write(Operation.Builder operation) {
    WriteRequest.Builder write =
        WriteRequest.newBuilder().setOperation(operation).setTimeoutMs(options.timeoutMs());
    if (options.concern() != null) {
      write.setConcern(options.concern());
    }
    if (idempotencyKey != null) {
      write.setIdempotencyKey(idempotencyKey);
    }
    return requests
        .send(write.build(), context)
        .thenApply(reply -> {
          if (reply.getDuplicate()) {
            setResponseHeader(IdempotencyHeader.REPLAYED, "true");
          }
          return WriteApi.requireAccepted(reply);
        });
  }

  /**
   * Exempts a watch or a wait for a lock from the limits on connections. The service that handles
   * it has its own limits.
   *
   * @throws io.quorate.server.api.LimitExceededException if the process cannot afford it
   */
  public void beginLongRequest(HttpConnectionLimit.LongRequest kind) {
    HttpConnectionLimit.of(request).exempt(request, kind);
  }

  /**
   * Cancels a wait if the client disconnects, or if the caller of a long-lived call loses its
   * access. The handler must return the resulting future.
   */
  public <T> CompletableFuture<T> cancelOnDisconnect(CompletableFuture<T> wait) {
    var revoked = new AtomicReference<Throwable>();
    ticket.onRevoked(reason -> {
      revoked.set(reason.withOutcome(Outcome.UNKNOWN));
      wait.cancel(false);
    });
    return DisconnectMonitor.start(request, wait, () -> setResponseHeader("Connection", "close"))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(Objects.requireNonNullElse(revoked.get(), failure)));
  }

  /** Returns the URL of this request on the node with the given HTTP address. */
  String urlAt(String address) {
    boolean tls =
        request.getConnectionMetaData().getConnection().getEndPoint()
            instanceof SslConnection.SslEndPoint;
    return (tls ? "https://" : "http://") + address + request.getHttpURI().getPathQuery();
  }

  public @Nullable String requestHeader(String name) {
    return request.getHeaders().get(name);
  }

  /** Adds a header to the response, even if the request fails. */
  public void setResponseHeader(String name, String value) {
    responseHeaders.put(name, value);
  }

  /** Sets the status of a successful response to one of {@link Route#statuses}. */
  public void setStatus(int status) {
    this.status = status;
  }

  public int status() {
    return status;
  }
}
