package io.quorate.server.transport.http;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemory;
import io.quorate.server.concurrent.NodeThreads;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * One request, brought to its route, and what that answers, brought back. No thread waits for a
 * client.
 */
final class Exchange {
  private static final String JSON = "application/json";
  private static final byte[] NO_FIELDS = {'{', '}'};

  /** A body is held in a growing buffer and an array, and then as strings and as a command. */
  private static final long BODY_COPIES = 4;

  private final HttpConfig config;
  private final HttpErrors failures;
  private final RequestMemory.Reservation memory;
  private final Request request;
  private final Response response;
  private final Callback done;

  Exchange(
      HttpConfig config,
      HttpErrors failures,
      RequestMemory.Reservation memory,
      Request request,
      Response response,
      Callback done) {
    this.config = config;
    this.failures = failures;
    this.memory = memory;
    this.request = request;
    this.response = response;
    this.done = done;
  }

  void run(Router router) {
    // Handlers have deadlines of their own, and a delete in many chunks may outlast the idle
    // timeout.
    request.addIdleTimeoutListener(_ -> false);
    CompletableFuture<HttpReply> answer;
    try {
      answer = answer(router);
    } catch (RuntimeException | Error e) {
      answer = CompletableFuture.failedFuture(e);
    }
    // Who completes it has other things to do than to answer.
    Executor answering = answer.isDone() ? Runnable::run : request.getComponents().getExecutor();
    NodeThreads.watch(
        answer.exceptionally(failures::answer).thenAcceptAsync(this::finish, answering));
  }

  void fail(RuntimeException failure) {
    send(failures.answer(failure));
  }

  /** What was changed is told whatever else is held, and so is how the node is. */
  private HttpReply hold(Route<?, ?> route, Object content) {
    return HttpReply.of(content, route.changes() || route.isPage() ? bytes -> {} : memory::grow);
  }

  private CompletableFuture<HttpReply> answer(Router router) {
    Router.Match match = router.find(request.getMethod(), request.getHttpURI().getPath());
    config.access().check(match.route(), request.getHeaders()::get);
    return answer(match.route(), match.parameters())
        .thenApply(content -> hold(match.route(), content));
  }

  private <Q, A> CompletableFuture<A> answer(Route<Q, A> route, Map<String, String> parameters) {
    Caller caller =
        new Caller(
            Caller.Origin.CLIENT,
            Request.getRemoteAddr(request) + ":" + Request.getRemotePort(request));
    if (!route.hasBody()) {
      return route
          .handler()
          .handle(
              fields(route, parameters),
              new RequestContext(Deadline.after(Deadline.DEFAULT), caller, memory));
    }
    return (isEmpty() ? CompletableFuture.completedFuture(NO_FIELDS) : body())
        .thenCompose(
            body ->
                route
                    .handler()
                    .handle(
                        decode(body, route.takes()),
                        new RequestContext(Deadline.after(Deadline.DEFAULT), caller, memory)));
  }

  private <Q> Q decode(byte[] body, Class<Q> type) {
    memory.grow(Json.heapBytes(body));
    return Json.body(body, type);
  }

  private boolean isEmpty() {
    HttpFields headers = request.getHeaders();
    return request.getLength() <= 0
        && !headers.contains(HttpHeader.CONTENT_TYPE)
        && !headers.contains(HttpHeader.TRANSFER_ENCODING);
  }

  private <Q> Q fields(Route<Q, ?> route, Map<String, String> parameters) {
    Map<String, String> fields = new LinkedHashMap<>();
    if (!route.isPage()) {
      for (Fields.Field field : Request.extractQueryParameters(request)) {
        fields.put(field.getName(), field.getValue());
      }
    }
    fields.putAll(parameters);
    return Json.query(fields, route.takes());
  }

  private CompletableFuture<byte[]> body() {
    String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    if (type == null || !type.split(";", 2)[0].strip().equalsIgnoreCase(JSON)) {
      throw new HttpException(
          415,
          ErrorCode.INVALID_ARGUMENT,
          "the body must be JSON, and the header Content-Type " + JSON + "; found " + type);
    }
    long declared = request.getLength();
    if (declared > config.bodyBytes()) {
      throw HttpException.tooLarge(config.bodyBytes());
    }
    if (declared > 0) {
      memory.grow(BODY_COPIES * declared); // now: if many came half the way, none would get through
    }
    Scheduler.Task limit = within(() -> request.fail(new TimeoutException()));
    BodyReader body =
        new BodyReader(
            request,
            config.bodyBytes(),
            declared < 0 ? bytes -> memory.grow(BODY_COPIES * bytes) : expected -> {});
    body.run();
    return body.whenComplete((bytes, failure) -> limit.cancel());
  }

  /** Reads what is left of the body before it answers: who still sends does not see an answer. */
  private void finish(HttpReply answer) {
    memory.resize(answer.size());
    if (request.getLength() == 0 || request.getHeaders().contains(HttpHeader.EXPECT)) {
      send(answer);
      return;
    }
    Scheduler.Task limit = within(() -> request.fail(new TimeoutException()));
    Content.Source.consumeAll(
        request,
        Callback.from(
            () -> {
              limit.cancel();
              send(answer);
            }));
  }

  private void send(HttpReply answer) {
    EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
    Scheduler.Task limit =
        within(() -> client.close(new TimeoutException("its answer was not taken")));
    response.setStatus(answer.status());
    answer.headers().forEach(response.getHeaders()::put);
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, answer.type());
    response.getHeaders().put(HttpHeader.CONTENT_LENGTH, answer.size());
    Content.copy(
        Content.Source.from(answer.body().toArray(ByteBuffer[]::new)),
        response,
        Callback.from(limit::cancel, done));
  }

  /** What happens after the patience, unless it is cancelled. */
  private Scheduler.Task within(Runnable otherwise) {
    return request
        .getComponents()
        .getScheduler()
        .schedule(otherwise, config.patience().toMillis(), TimeUnit.MILLISECONDS);
  }
}
