package io.quorate.server.http;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.rpc.RpcService;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * The Jetty handler that starts an {@link HttpRequestExchange} for each request and counts
 * in-flight requests. Jetty calls it on a selector thread, so it must not block. Thread-safe.
 */
final class ExchangeHandler extends Handler.Abstract.NonBlocking {
  private final Router router;
  private final ConsoleFiles console;
  private final HttpConfig config;
  private final HttpErrors errors;
  private final KvRequestExecutor requests;
  private final LeaderRedirects redirects;
  private final AtomicInteger inFlight = new AtomicInteger();

  /** If set before the server starts, this service replaces the routes and the console. */
  @Nullable RpcService gateway;

  ExchangeHandler(
      Router router,
      HttpConfig config,
      HttpErrors errors,
      KvRequestExecutor requests,
      LeaderRedirects redirects) {
    this.router = router;
    this.console = new ConsoleFiles(config.console());
    this.config = config;
    this.errors = errors;
    this.requests = requests;
    this.redirects = redirects;
  }

  /** Returns the number of requests whose response has not been sent yet. */
  int inFlight() {
    return inFlight.get();
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    // Jetty closes an idle connection by shutting down its output, and still reads requests from
    // it. Such a request must not run, because its response cannot be sent.
    if (request.getConnectionMetaData().getConnection().getEndPoint().isOutputShutdown()) {
      callback.failed(new Request.Handler.AbortException("the connection is closing"));
      return true;
    }
    HttpRequestExchange exchange = begin(request, response, callback);
    if (gateway != null) {
      exchange.run(gateway);
    } else if (config.security().mode().acceptsPlaintext() || exchange.tlsSession() != null) {
      exchange.run(router, console);
    } else {
      exchange.fail(
          new HttpException(
              400,
              ErrorCode.INVALID_ARGUMENT,
              "this port requires TLS, but the request was sent in plaintext; use https://",
              Map.of("Connection", "close")));
    }
    return true;
  }

  /**
   * Sends a JSON error for a request that Jetty rejected before routing, such as malformed HTTP.
   * Jetty then closes the connection, so the response tells the client not to reuse it.
   */
  boolean handleError(Request request, Response response, Callback callback) {
    String reason = String.valueOf(request.getAttribute(ErrorHandler.ERROR_MESSAGE));
    int status = response.getStatus();
    begin(request, response, callback)
        .fail(
            status < 500
                ? new HttpException(
                    status, ErrorCode.INVALID_ARGUMENT, reason, Map.of("Connection", "close"))
                : RequestException.of(ErrorCode.INTERNAL, Outcome.UNKNOWN, reason));
    return true;
  }

  private HttpRequestExchange begin(Request request, Response response, Callback callback) {
    inFlight.incrementAndGet();
    var memory = config.admission().process().requests().open(ClientKey.UNIDENTIFIED);
    return new HttpRequestExchange(
        config,
        errors,
        requests,
        redirects,
        memory,
        request,
        response,
        Callback.from(
            callback,
            () -> {
              memory.close();
              inFlight.decrementAndGet();
            }));
  }
}
