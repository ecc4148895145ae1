package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemory;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;

/** Begins an {@link Exchange} for each request. */
final class ExchangeHandler extends Handler.Abstract {
  private final Router router;
  private final HttpConfig config;
  private final HttpErrors failures;
  private final AtomicInteger inFlight = new AtomicInteger();

  ExchangeHandler(Router router, HttpConfig config, HttpErrors failures) {
    this.router = router;
    this.config = config;
    this.failures = failures;
  }

  /** How many requests are not answered yet. */
  int inFlight() {
    return inFlight.get();
  }

  @Override
  public boolean handle(Request request, Response response, Callback done) {
    begin(request, response, done).run(router);
    return true;
  }

  /** Answers what is not HTTP enough to get to a route. */
  boolean refuse(Request request, Response response, Callback done) {
    String reason = String.valueOf(request.getAttribute(ErrorHandler.ERROR_MESSAGE));
    int status = response.getStatus();
    begin(request, response, done)
        .fail(
            status < 500
                ? new HttpException(status, ErrorCode.INVALID_ARGUMENT, reason)
                : RequestException.of(ErrorCode.INTERNAL, Outcome.UNKNOWN, reason));
    return true;
  }

  private Exchange begin(Request request, Response response, Callback done) {
    inFlight.incrementAndGet();
    RequestMemory.Reservation memory = RequestMemory.ofThisProcess().open();
    return new Exchange(
        config,
        failures,
        memory,
        request,
        response,
        Callback.from(
            done,
            () -> {
              memory.close();
              inFlight.decrementAndGet();
            }));
  }
}
