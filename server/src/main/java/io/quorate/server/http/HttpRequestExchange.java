package io.quorate.server.http;

import com.google.common.base.Splitter;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.TraceContext;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.EventSource;
import io.quorate.server.http.route.HttpConnectionLimit;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.IdempotencyHeader;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.http.route.Route;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.HttpSocket;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.security.AuditParameters;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.Rule;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Handles one HTTP request: reads the body, invokes the matching route and writes the response. All
 * I/O is asynchronous, so no thread blocks on a client.
 *
 * <p>An exchange starts on a selector thread. A small request to a {@linkplain Route#asNonBlocking
 * non-blocking route} stays there until it waits for its read or write, and its response is sent by
 * {@link AsyncCalls#HTTP_REPLIES}. Every other request moves to Jetty's thread pool.
 */
final class HttpRequestExchange {
  private static final String JSON = "application/json";
  private static final byte[] NO_FIELDS = {'{', '}'};

  /**
   * The multiple of a request body's size that is reserved in memory. The body exists in up to four
   * forms: the receive buffer, a byte array, the decoded strings and the command for the log.
   */
  static final long BODY_COPIES = 4;

  /** The size of the largest body that is parsed on a selector thread. */
  static final int MAX_NON_BLOCKING_BODY_BYTES = 16 << 10;

  private final HttpConfig config;
  private final HttpErrors errors;
  private final KvRequestExecutor requests;
  private final LeaderRedirects redirects;
  private final RequestMemoryLimiter.Reservation memory;
  private final Request request;
  private final Response response;
  private final Callback callback;
  private final Scheduler scheduler;
  private final Map<String, String> responseHeaders = new ConcurrentHashMap<>();

  /** Whether the request has reached its route's handler. */
  private volatile boolean handled;

  HttpRequestExchange(
      HttpConfig config,
      HttpErrors errors,
      KvRequestExecutor requests,
      LeaderRedirects redirects,
      RequestMemoryLimiter.Reservation memory,
      Request request,
      Response response,
      Callback callback) {
    this.config = config;
    this.errors = errors;
    this.requests = requests;
    this.redirects = redirects;
    this.memory = memory;
    this.request = request;
    this.response = response;
    this.callback = callback;
    this.scheduler = request.getComponents().getScheduler();
  }

  /** Serves a request to a {@link GatewayServer}. */
  void run(RpcService service) {
    request.addIdleTimeoutListener(_ -> false);
    String path = request.getHttpURI().getPath();
    RpcMethod rpc = path.startsWith("/") ? service.find(path) : null;
    if (rpc != null) {
      new GatewayCall(rpc, this, config, memory, response, callback).open();
      return;
    }
    String query = Objects.requireNonNullElse(request.getHttpURI().getQuery(), "");
    respondInPool(() -> {
      RpcService.Page page = service.get(path, Splitter.on('&').splitToList(query), caller());
      if (page == null) {
        throw new HttpException(404, ErrorCode.NOT_FOUND, "no endpoint at " + path);
      }
      return CompletableFuture.completedFuture(
          HttpReply.text(page.status(), page.type(), page.body()));
    });
  }

  void run(Router router, ConsoleFiles console) {
    // Ignore Jetty's idle timeout while the request is being handled. Handlers have their own
    // deadlines, which may be longer.
    request.addIdleTimeoutListener(_ -> false);
    String method = request.getMethod();
    String path = request.getHttpURI().getPath();
    Router.Match match;
    try {
      if (ConsoleFiles.owns(path)) {
        respondInPool(() ->
            CompletableFuture.completedFuture(console.get(method, path, request.getHeaders())));
        return;
      }
      match = router.find(method, path);
    } catch (RuntimeException | Error e) {
      finish(errors.toReply(e));
      return;
    }
    if (isNonBlocking(match.route())) {
      respond(() -> dispatch(match), AsyncCalls.HTTP_REPLIES);
    } else {
      respondInPool(() -> dispatch(match));
    }
  }

  private boolean isNonBlocking(Route<?, ?> route) {
    return route.traits().contains(Route.Trait.NON_BLOCKING)
        && request.getLength() <= MAX_NON_BLOCKING_BODY_BYTES
        && !request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
  }

  private void respondInPool(Supplier<CompletableFuture<HttpReply>> handler) {
    Executor pool = request.getComponents().getExecutor();
    pool.execute(() -> respond(handler, pool));
  }

  /**
   * Runs a handler on the current thread, and sends its response.
   *
   * @param sender sends a response that is not ready at once, so that the thread that completes it
   *     does not have to
   */
  private void respond(Supplier<CompletableFuture<HttpReply>> handler, Executor sender) {
    CompletableFuture<HttpReply> reply;
    try {
      reply = handler.get();
    } catch (RuntimeException | Error e) {
      reply = CompletableFuture.failedFuture(e);
    }
    Executor executor = reply.isDone() ? Runnable::run : sender;
    NodeThreads.watch(reply.exceptionally(errors::toReply).thenAcceptAsync(this::finish, executor));
  }

  void fail(RuntimeException failure) {
    send(errors.toReply(failure));
  }

  /**
   * Encodes a route's result as an HTTP response. Responses to writes and to status requests are
   * exempt from the request memory limit, so that they are always delivered.
   */
  private HttpReply encode(Route<?, ?> route, int status, Object content) {
    return HttpReply.of(
        status, content, route.mutating() || route.isParameterless() ? bytes -> {} : memory::grow);
  }

  private CompletableFuture<HttpReply> dispatch(Router.Match match) {
    Route<?, ?> route = match.route();
    config.guard().checkBrowser(route, request.getHeaders()::get);
    Ticket ticket = config.admission().admit(route.callType(), caller(), this::admitConnection);
    memory.transferTo(ticket.client());
    boolean streams = ticket.type().kind() == CallType.Kind.WATCH;
    if (streams) {
      Request.addCompletionListener(request, _ -> ticket.close());
    }
    return AsyncCalls.call(() -> dispatch(route, match.layout(), match.parameters(), ticket))
        .whenComplete((_, failure) -> {
          // The client may send its next request as soon as it has the response.
          if (!streams) {
            ticket.close();
          }
          if (!handled) {
            ticket.countIfLimited(failure);
          }
        })
        .exceptionallyCompose(failure -> redirectOrFail(route, failure));
  }

  void admitConnection(ClientKey host) {
    if (request.getConnectionMetaData().getConnector() instanceof LocalConnector) {
      return; // HttpWarmup uses no socket.
    }
    HttpSocket socket = GatewayServer.socketOf(request);
    try {
      if (socket != null) {
        socket.admit(host);
      } else {
        HttpConnectionLimit.of(request).admit(request, host);
      }
    } catch (LimitExceededException e) {
      responseHeaders.put("Connection", "close");
      throw e;
    }
  }

  /**
   * Returns the error response, with the leader's URL if the leader can serve the request instead.
   * Unversioned routes do not redirect, because {@code curl -f} would report that as a success.
   */
  private CompletableFuture<HttpReply> redirectOrFail(Route<?, ?> route, Throwable failure) {
    String scheme = tlsSession() == null ? "http://" : "https://";
    String target = request.getHttpURI().getPathQuery();
    return redirects
        .targetFor(failure)
        .thenApply(leader -> {
          if (leader.isEmpty()) {
            return errors.toReply(failure);
          }
          String url = scheme + leader.get();
          HttpReply error = errors.toReplyWithLeader(failure, url);
          return route.kind() == Route.Kind.UNVERSIONED ? error : error.redirectTo(url + target);
        });
  }

  private <Q> CompletableFuture<HttpReply> dispatch(
      Route<Q, ?> route, RequestLayout layout, Map<String, String> parameters, Ticket ticket) {
    config.guard().checkAnonymous(route.mutating(), ticket.caller());
    RequestDecoder<Q> decoder = new RequestDecoder<>(route, layout, parameters, request);
    if (!layout.hasBody() && (route.kind() == Route.Kind.UNVERSIONED || !hasContent())) {
      return call(route, decoder, null, ticket);
    }
    return (hasContent()
            ? readBody(route, layout, ticket)
            : CompletableFuture.completedFuture(NO_FIELDS))
        .thenCompose(body -> {
          memory.grow(BODY_COPIES * body.length);
          memory.grow(ApiJson.heapBytes(body));
          return call(route, decoder, body, ticket);
        });
  }

  private <Q> CompletableFuture<HttpReply> call(
      Route<Q, ?> route, RequestDecoder<Q> decoder, byte @Nullable [] body, Ticket ticket) {
    ticket.acceptRequest();
    Q fields = decoder.decode(body);
    CallOptions options = decoder.options();
    var context =
        withTraceParent(
            new RequestContext(Deadline.ofRequest(options.timeoutMs()), ticket.caller(), memory));
    var call =
        new ApiCall(
            requests,
            request,
            options,
            IdempotencyHeader.parse(route, request, body),
            context,
            ticket,
            route.statuses().getFirst(),
            responseHeaders);
    return handle(route, fields, call).thenApply(content -> encode(route, call.status(), content));
  }

  /** Adds the W3C trace context from the request's headers, if there is one. */
  private RequestContext withTraceParent(RequestContext context) {
    String parent = request.getHeaders().get("traceparent");
    if (parent == null) {
      return context;
    }
    String state = String.join(",", request.getHeaders().getValuesList("tracestate"));
    return context.withTraceParent(
        TraceContext.newBuilder().setTraceparent(parent).setTracestate(state).build());
  }

  private <Q, A> CompletableFuture<A> handle(Route<Q, A> route, Q fields, ApiCall call) {
    handled = true;
    Caller caller = call.context().caller();
    Authorizer authorizer = config.admission().authorizer();
    Supplier<CompletableFuture<A>> handler = () -> route.handler().handle(fields, call);
    CompletableFuture<A> result =
        route.rule() == Rule.CLUSTER_ADMIN
            ? AdminRequestExecutor.run(() -> confirm(authorizer, route, caller))
                .thenCompose(_ -> handler.get())
            : AsyncCalls.call(handler);
    if (route.rule().isAdmin()) {
      authorizer
          .audit()
          .adminAction(
              caller,
              call.ticket().type().action(),
              AuditParameters.sanitize(ApiJson.toTree(fields)),
              result.exceptionally(failure -> {
                throw ExceptionCauses.of(failure) instanceof HttpException rejected
                    ? RequestException.of(
                        rejected.code(), Outcome.NOT_APPLIED, String.valueOf(rejected.getMessage()))
                    : new CompletionException(failure);
              }));
    }
    return result;
  }

  /** Returns the caller once {@link Authorizer#confirm} has accepted it. Blocks. */
  private static Caller confirm(Authorizer authorizer, Route<?, ?> route, Caller caller) {
    boolean debug = route.path().startsWith("/v1/debug/");
    authorizer.confirm(caller, debug ? "debug bundle" : CommandText.UNKNOWN);
    return caller;
  }

  /** Returns the client, with the credentials of its Authorization header or its connection. */
  Caller caller() {
    return new Caller(
            Caller.Origin.CLIENT,
            Request.getRemoteAddr(request) + ":" + Request.getRemotePort(request),
            Credentials.of(
                config.security().identify(tlsSession()),
                request.getHeaders().get(HttpHeader.AUTHORIZATION)))
        .withUserAgent(request.getHeaders().get(HttpHeader.USER_AGENT));
  }

  /** Returns the connection's TLS session, or null for a plaintext connection. */
  @Nullable SSLSession tlsSession() {
    HttpSocket socket = GatewayServer.socketOf(request);
    if (socket != null) {
      return socket.tlsSession();
    }
    return request.getConnectionMetaData().getConnection().getEndPoint()
            instanceof SslConnection.SslEndPoint encrypted
        ? encrypted.getSslConnection().getSSLEngine().getSession()
        : null;
  }

  private boolean hasContent() {
    return request.getLength() > 0 || request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
  }

  /** Reads the body. An empty one stands for an empty object, whatever its type. */
  private CompletableFuture<byte[]> readBody(
      Route<?, ?> route, RequestLayout layout, Ticket ticket) {
    if (layout.hasBody() && request.getLength() > 0) {
      requireJson();
    }
    if (request.getLength() > config.maxBodyBytes()) {
      throw HttpException.tooLarge(config.maxBodyBytes());
    }
    boolean urgent = ticket.type().priority() == Priority.URGENT;
    var body =
        readBody(
            ticket,
            urgent ? Priority.MAX_URGENT_BYTES : Integer.MAX_VALUE,
            isNonBlocking(route) ? InvocationType.NON_BLOCKING : InvocationType.BLOCKING);
    // Some clients send a request without a body as an empty chunked one.
    return !layout.hasBody() || request.getLength() > 0
        ? body
        : body.thenApply(bytes -> {
          if (bytes.length == 0) {
            return NO_FIELDS;
          }
          requireJson();
          return bytes;
        });
  }

  /** Starts to read the body, which must not exceed {@code maxBytes} or the configured limit. */
  CompletableFuture<byte[]> readBody(Ticket ticket, int maxBytes, InvocationType next) {
    var buffers = config.admission().process().httpBuffers();
    int limit = Math.min(maxBytes, config.maxBodyBytes());
    var body = new BodyReader(request, buffers, ticket.client(), limit, next);
    body.run();
    failRequestUnlessDone(body);
    return body;
  }

  private void requireJson() {
    String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    if (type == null || !type.split(";", 2)[0].strip().equalsIgnoreCase(JSON)) {
      throw new HttpException(
          415,
          ErrorCode.INVALID_ARGUMENT,
          "the request body must be JSON with Content-Type " + JSON + "; found " + type);
    }
  }

  /**
   * Reads and discards the rest of the request body, then sends the response. The body must be
   * consumed first, because a client that is still sending it would not see the response.
   */
  void finish(HttpReply reply) {
    memory.resize(reply.heapBytes());
    if (request.getLength() == 0 || request.getHeaders().contains(HttpHeader.EXPECT)) {
      send(reply);
      return;
    }
    var consumed = new CompletableFuture<Void>();
    Content.Source.consumeAll(
        request,
        Callback.from(() -> {
          consumed.complete(null);
          send(reply);
        }));
    failRequestUnlessDone(consumed);
  }

  private void send(HttpReply reply) {
    response.setStatus(reply.status());
    responseHeaders.forEach(response.getHeaders()::put);
    reply.headers().forEach(response.getHeaders()::put);
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, reply.type());
    HttpSocket socket = GatewayServer.socketOf(request);
    if (socket != null && socket.isClosing()) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }
    EventSource events = reply.events();
    if (events == null) {
      sendBody(reply);
    } else if (request.getMethod().equals("HEAD")) {
      // Nothing would be written, so the server would never notice that the client has left.
      events.close();
      callback.succeeded();
    } else {
      new EventStreamWriter(events, ChunkWriter.of(response), errors, memory, callback).start();
    }
  }

  private void sendBody(HttpReply reply) {
    EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
    response.getHeaders().put(HttpHeader.CONTENT_LENGTH, reply.size());
    var sent = new CompletableFuture<Void>();
    Content.copy(
        Content.Source.from(reply.body().toArray(ByteBuffer[]::new)),
        response,
        Callback.from(() -> sent.complete(null), callback));
    scheduleTimeout(
        sent,
        () ->
            client.close(
                new TimeoutException("timed out waiting for the client to read the response")));
  }

  private void failRequestUnlessDone(CompletableFuture<?> read) {
    scheduleTimeout(read, () -> request.fail(new TimeoutException()));
  }

  /**
   * Runs an action if a transfer that has started does not complete within the timeout for slow
   * clients. Most transfers complete at once, and need no timer.
   */
  private void scheduleTimeout(CompletableFuture<?> transfer, Runnable onTimeout) {
    if (!transfer.isDone()) {
      Scheduler.Task timeout = scheduler.schedule(onTimeout, config.clientTimeout());
      NodeThreads.whenDone(transfer, (_, _) -> timeout.cancel());
    }
  }
}
