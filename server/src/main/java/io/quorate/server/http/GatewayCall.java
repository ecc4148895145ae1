package io.quorate.server.http;

import com.google.common.collect.ImmutableMap;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.DisconnectMonitor;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.HttpSocket;
import io.quorate.server.rpc.ReplyTail;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.security.Rule;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * Serves one call of an {@link RpcMethod} in the format of grpc-gateway 1. The body holds all
 * requests of the call, and each response of a stream is one HTTP chunk.
 */
final class GatewayCall extends RpcCall {
  private final HttpRequestExchange exchange;
  private final HttpConfig config;
  private final RequestMemoryLimiter.Reservation memory;
  private final Request request;
  private final Response response;
  private final Callback callback;
  private final boolean encrypted;

  private CompletableFuture<?> bodyRead = CompletableFuture.completedFuture(null);
  private CompletableFuture<?> written = CompletableFuture.completedFuture(null);
  private @Nullable Queue<Message> requests;
  private @Nullable HttpReply reply;
  private long requestBytes;
  private Content.@Nullable Sink stream;
  private volatile boolean inputDiscarded;
  private volatile @Nullable ReplyTail unsentTail;

  GatewayCall(
      RpcMethod method,
      HttpRequestExchange exchange,
      HttpConfig config,
      RequestMemoryLimiter.Reservation memory,
      Response response,
      Callback callback) {
    super(
        method,
        exchange.caller(),
        MoreExecutors.newSequentialExecutor(pool(method, response.getRequest())));
    this.exchange = exchange;
    this.config = config;
    this.memory = memory;
    this.request = response.getRequest();
    this.response = response;
    this.callback = callback;
    this.encrypted = exchange.tlsSession() != null;
  }

  /** Streams events from few threads, because each keeps a native copy of its largest chunk. */
  private static Executor pool(RpcMethod method, Request request) {
    return method.type().isPassive() ? AsyncCalls.SCANS : request.getComponents().getExecutor();
  }

  void open() {
    Request.addCompletionListener(request, _ -> closeTail());
    executor().execute(() -> method.open().accept(this));
  }

  @Override
  protected void admitConnection(ClientKey host) {
    exchange.admitConnection(host);
  }

  @Override
  protected void onAdmitted() {
    if (!request.getMethod().equals("POST")) {
      throw new RpcException(Code.UNIMPLEMENTED, "this endpoint requires the method POST");
    }
    try {
      config.guard().checkGateway(method.mutating(), caller(), request.getHeaders()::get);
    } catch (HttpException e) {
      throw toRpcException(e);
    }
    if (method.type().rule() != Rule.PUBLIC) {
      HttpSocket socket = Objects.requireNonNull(GatewayServer.socketOf(request));
      socket.setIdle(false);
      Request.addCompletionListener(request, _ -> socket.setIdle(true));
    }
    memory.transferTo(ticket().client());
    var body = exchange.readBody(ticket(), method.maxRequestBytes(), InvocationType.BLOCKING);
    bodyRead = body.thenAcceptAsync(this::parse, executor());
    NodeThreads.whenDone(
        bodyRead,
        (_, failure) -> {
          if (failure != null) {
            fail(
                ExceptionCauses.of(failure) instanceof HttpException e
                    ? toRpcException(e)
                    : failure);
          }
        });
  }

  private static RpcException toRpcException(HttpException e) {
    return new RpcException(
        e.status() == 403 ? Code.PERMISSION_DENIED : Code.INVALID_ARGUMENT,
        String.valueOf(e.getMessage()));
  }

  private void parse(byte[] body) {
    memory.grow(HttpRequestExchange.BODY_COPIES * body.length + ApiJson.heapBytes(body));
    requestBytes = memory.bytes();
    List<Message> messages = GatewayJson.parse(body, method.prototype());
    if (!method.bidirectional() && messages.size() != 1) {
      if (!messages.isEmpty()) {
        throw RequestException.invalid("the request body must be a single JSON object");
      }
      messages = List.of(method.prototype());
    }
    if (method.type().isPassive()) {
      beginLongRequest();
    }
    requests = new ArrayDeque<>(messages);
    wake();
  }

  private void beginLongRequest() {

    EndPoint client = client();

    Request.addCompletionListener(
        request,
        _ -> {
          if (inputDiscarded) {
            client.close();
          }
        });
    NodeThreads.whenDone(
        DisconnectMonitor.start(request, ended().copy(), () -> inputDiscarded = true),
        (_, _) -> cancel());
  }

  @Override
  protected boolean hasRequest() {
    return requests != null && !requests.isEmpty();
  }

  @Override
  protected boolean isHalfClosed() {
    return requests != null;
  }

  @Override
  protected Message takeRequest(RequestMemoryLimiter.Reservation unused) {
    return Objects.requireNonNull(requests).remove();
  }

  @Override
  protected int sendableBytes() {
    if (!written.isDone() || written.isCompletedExceptionally()) {
      return 0;
    }
    if (stream != null) {
      memory.resize(hasRequest() ? requestBytes : 0);
    }
    return Integer.MAX_VALUE;
  }

  @Override
  protected void send(Message message) {
    // The reply to a write must be delivered, because an error would claim that it had no effect.
    LongConsumer reserve = writeBegun ? _ -> {} : memory::grow;
    if (!method.isStreaming()) {
      reply = HttpReply.of(200, GatewayJson.toTree(message), reserve);
      return;
    }
    writeChunk(List.of(line(Map.of("result", GatewayJson.toTree(message)), reserve)));
  }

  @Override
  protected List<ByteBuffer> encode(FieldDescriptor field, Message element) {
    var parts = new ArrayList<>(List.of(StandardCharsets.US_ASCII.encode(",")));
    parts.addAll(ApiJson.chunks(GatewayJson.toTree(element), _ -> {}));
    return parts;
  }

  @Override
  protected void send(Message message, ReplyTail rest) {
    unsentTail = rest;
    // The field comes last, so that the tail belongs just before the closing brackets.
    var fields = new LinkedHashMap<Object, Object>((Map<?, ?>) GatewayJson.toTree(message));
    fields.putLast(rest.field().getName(), fields.get(rest.field().getName()));
    ByteBuffer head = line(method.isStreaming() ? Map.of("result", fields) : fields, _ -> {});
    int end = head.limit() - (method.isStreaming() ? "]}}\n" : "]}\n").length();
    var parts = new ArrayList<>(List.of(head.slice(0, end)));
    parts.addAll(rest.beginSending(client()::close));
    parts.add(head.position(end).slice());
    if (method.isStreaming()) {
      writeChunk(parts);
    } else {
      reply = new HttpReply(200, Map.of(), "application/json", parts, null);
    }
  }

  private EndPoint client() {
    return request.getConnectionMetaData().getConnection().getEndPoint();
  }

  private void closeTail() {
    ReplyTail sent = unsentTail;
    if (sent != null) {
      sent.close();
    }
  }

  private void writeChunk(List<ByteBuffer> chunk) {
    if (stream == null) {
      stream = ChunkWriter.of(response);
      HttpReply.UNBUFFERED.forEach(response.getHeaders()::put);
      response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
    }
    var done = new Callback.Completable();
    written = done;
    ChunkWriter.write(stream, chunk, Callback.from(this::closeTail, done));
    NodeThreads.whenDone(
        written,
        (_, failure) -> {
          if (failure != null) {
            cancel();
          }
          wake();
        });
  }

  private static ByteBuffer line(Object json, LongConsumer reserve) {
    List<ByteBuffer> parts = ApiJson.chunks(json, reserve);
    var line = ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum() + 1);
    parts.forEach(line::put);
    return line.put((byte) '\n').flip();
  }

  @Override
  protected void finish(@Nullable RpcException error) {
    if (stream != null) {
      ByteBuffer last = error == null ? ByteBuffer.allocate(0) : line(toJson(error), _ -> {});
      NodeThreads.whenDone(
          written,
          (_, failure) -> {
            if (failure == null) {
              response.write(true, last, callback);
            } else {
              callback.failed(failure);
            }
          });
      return;
    }
    HttpReply whole =
        error != null
            ? HttpReply.json(status(error.code()), Map.of(), toJson(error))
            : Objects.requireNonNullElse(
                reply, new HttpReply(200, Map.of(), "application/json", List.of(), null));
    NodeThreads.whenDone(bodyRead, (_, _) -> exchange.finish(whole));
  }

  private Object toJson(RpcException error) {
    String text = String.valueOf(error.getMessage());
    int code = error.code().getNumber();
    int status = status(error.code());
    return method.isStreaming()
        ? Map.of(
            "error",
            ImmutableMap.of(
                "grpc_code",
                code,
                "http_code",
                status,
                "message",
                text,
                "http_status",
                HttpStatus.getMessage(status)))
        : ImmutableMap.of("error", text, "code", code, "message", text);
  }

  private static int status(Code code) {
    return switch (code) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case CANCELLED -> 408;
      case RESOURCE_EXHAUSTED -> 429;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      default -> 500;
    };
  }

  @Override
  public @Nullable Deadline deadline() {
    return null;
  }

  @Override
  public @Nullable String metadata(String name) {
    return request.getHeaders().get(name.equals("authorization") ? name : "Grpc-Metadata-" + name);
  }

  @Override
  public boolean isEncrypted() {
    return encrypted;
  }
}
