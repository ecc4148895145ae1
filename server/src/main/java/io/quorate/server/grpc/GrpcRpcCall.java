package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.ReplyTail;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcStream;
import io.quorate.server.security.Rule;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one call of an {@link RpcMethod} on its connection's event loop. */
final class GrpcRpcCall extends RpcCall {
  /** The largest unary reply that the event loop encodes. */
  private static final int INLINE_REPLY_BYTES = 256 << 10;

  /** The amount of unsent data at which a stream stops taking responses. */
  private static final int READY_THRESHOLD_BYTES = 8 << 10;

  /**
   * The size of a response that a stream may send although its connection's budget is exhausted, so
   * that stalled streams do not block the others. A stream that stalls holds at most one.
   */
  private static final int SMALL_RESPONSE_BYTES = 8 << 10;

  private final ServerCall<ByteString, Object> call;

  /** The headers, until the call has been opened. No limit counts them. */
  private Metadata headers;

  private final Context context = Context.current();
  private final CompletableFuture<Void> streamClosed = new CompletableFuture<>();
  private final @Nullable SendBudget budget;

  /** Holds a unary reply until it is sent. Streams use the {@link #budget} instead. */
  private RequestMemoryLimiter.@Nullable Reservation replyMemory;

  private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

  /** The tail of the last response, until that has left gRPC's buffers. */
  private @Nullable ReplyTail unsentTail;

  private @Nullable ByteString request;
  private boolean requested;
  private boolean halfClosed;
  private boolean responded;
  private boolean closed;
  private long unsentBytes;

  private GrpcRpcCall(RpcMethod method, ServerCall<ByteString, Object> call, Metadata headers) {
    super(method, CallerInterceptor.caller(), AsyncCalls.eventLoop());
    this.call = call;
    this.headers = headers;
    this.budget = method.isStreaming() ? ConnectionSlots.budgetOf(call) : null;
  }

  static ServerMethodDefinition<ByteString, Object> bind(String name, RpcMethod method) {
    return ServerMethodDefinition.create(
        MethodDescriptor.newBuilder(RequestDecoder.ENCODED, ResponseMarshaller.INSTANCE)
            .setFullMethodName(name)
            .setType(
                method.isStreaming()
                    ? MethodDescriptor.MethodType.BIDI_STREAMING
                    : MethodDescriptor.MethodType.UNARY)
            .setSchemaDescriptor(method)
            .build(),
        (call, headers) -> new GrpcRpcCall(method, call, headers).open());
  }

  /** Binds a method of the native API, whose calls {@link AuthorizationInterceptor} admits. */
  @SuppressWarnings("unchecked") // Requests and responses have the types of the descriptor.
  static <Q extends Message> ServerMethodDefinition<ByteString, Object> bindNative(
      MethodDescriptor<Q, ? extends Message> descriptor,
      int maxRequestBytes,
      GrpcErrorMapper errors,
      Function<RpcCall, RpcStream<Q, ? extends Message>> service) {
    var requests = (PrototypeMarshaller<Q>) descriptor.getRequestMarshaller();
    Q prototype = Objects.requireNonNull(requests.getMessagePrototype());
    var responses =
        (MethodDescriptor.Marshaller<Object>)
            (MethodDescriptor.Marshaller<?>) descriptor.getResponseMarshaller();
    Consumer<RpcCall> open =
        call -> {
          var stream = service.apply(call);
          call.mapErrors(errors::toRpcException);
          call.start(stream, request -> stream.receive((Q) request));
        };
    return ServerMethodDefinition.create(
        descriptor.toBuilder(RequestDecoder.ENCODED, responses).build(),
        (call, headers) -> {
          Ticket ticket = AuthorizationInterceptor.TICKET.get();
          var method = new RpcMethod(ticket.type(), prototype, false, true, maxRequestBytes, open);
          var rpc = new GrpcRpcCall(method, call, headers);
          rpc.ticket = ticket;
          return rpc.open();
        });
  }

  /** Returns whether {@link #bind} created a method, whose service then admits its own calls. */
  static boolean serves(MethodDescriptor<?, ?> method) {
    return method.getSchemaDescriptor() instanceof RpcMethod;
  }

  private ServerCall.Listener<ByteString> open() {
    if (method.isStreaming()) {
      call.setOnReadyThreshold(READY_THRESHOLD_BYTES);
    }
    method.open().accept(this);
    headers = new Metadata();
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(ByteString message) {
        request = message;
        task.signalInline();
      }

      @Override
      public void onHalfClose() {
        halfClosed = true;
        task.signalInline();
      }

      @Override
      public void onReady() {
        task.signalInline();
      }

      @Override
      public void onCancel() {
        cancel();
        onComplete();
      }

      @Override
      public void onComplete() {
        closed = true;
        task.signalInline();
        streamClosed.complete(null);
      }
    };
  }

  @Override
  protected void step() {
    if (budget != null && (closed || call.isReady())) {
      budget.add(-unsentBytes);
      unsentBytes = 0;
    }
    if (unsentTail != null && sent.isDone() && (closed || (budget != null && call.isReady()))) {
      unsentTail.close();
      unsentTail = null;
    }
    super.step();
    if (closed && replyMemory != null) {
      var memory = replyMemory;
      NodeThreads.whenDone(sent, (_, _) -> memory.close());
    }
    if (budget != null) {
      if (ended().isDone() || !call.isReady()) {
        budget.withdraw(task);
      }
      budget.wakeNext();
    }
  }

  @Override
  protected void admitConnection(ClientKey host) {
    ConnectionSlots.of(call).acquire(host);
  }

  @Override
  protected void onAdmitted() {
    InboundMemoryLimit.onExceeded(context, ticket().client(), this::fail);
    if (method.type().rule() == Rule.PUBLIC) {
      ConnectionLimiter.onPublicCall(call, context);
    }
  }

  @Override
  protected CompletableFuture<?> released() {
    return CompletableFuture.allOf(ended(), streamClosed);
  }

  @Override
  protected boolean hasRequest() {
    if (!requested) {
      requested = true;
      call.request(1);
    }
    return request != null;
  }

  @Override
  protected boolean isHalfClosed() {
    return halfClosed;
  }

  @Override
  protected Message takeRequest(RequestMemoryLimiter.Reservation memory) {
    ByteString encoded = Objects.requireNonNull(request);
    request = null;
    requested = false;
    if (encoded.size() > method.maxRequestBytes()) {
      throw RequestException.tooLarge(
          "request has %d bytes, but at most %d are allowed"
              .formatted(encoded.size(), method.maxRequestBytes()));
    }
    return RequestDecoder.decode(encoded, method.prototype(), ticket(), memory);
  }

  @Override
  protected int sendableBytes() {
    if (budget != null && (unsentTail != null || !call.isReady())) {
      return 0;
    }
    return budget == null || budget.admit(task) ? Integer.MAX_VALUE : SMALL_RESPONSE_BYTES;
  }

  @Override
  protected List<ByteBuffer> encode(FieldDescriptor field, Message element) {
    return List.of(ResponseMarshaller.encode(field, element));
  }

  private void sendHeaders() {
    if (!responded) {
      responded = true;
      call.sendHeaders(new Metadata());
    }
  }

  @Override
  protected void send(Message response, ReplyTail rest) {
    unsentTail = rest;
    sendHeaders();
    var encoded = ResponseMarshaller.concat(response, rest, ConnectionLimiter.closerOf(call));
    sent = CompletableFuture.runAsync(() -> call.sendMessage(encoded), AsyncCalls.SCANS);
    NodeThreads.whenDone(sent, (_, failure) -> wakeOrFail(failure));
  }

  private void wakeOrFail(@Nullable Throwable failure) {
    if (failure == null) {
      wake();
    } else {
      fail(failure);
    }
  }

  @Override
  protected void send(Message response) {
    sendHeaders();
    if (budget == null) {
      replyMemory = ticket().openMemory();
      replyMemory.resize(response.getSerializedSize());
      if (response.getSerializedSize() > INLINE_REPLY_BYTES) {
        sent = CompletableFuture.runAsync(() -> call.sendMessage(response), AsyncCalls.SCANS);
        return;
      }
    }
    call.sendMessage(response);
    if (budget != null && !call.isReady()) {
      unsentBytes += response.getSerializedSize();
      budget.add(response.getSerializedSize());
    }
  }

  @Override
  protected void finish(@Nullable RpcException error) {
    Status status =
        error == null
            ? Status.OK
            : Status.fromCodeValue(error.code().getNumber()).withDescription(error.getMessage());
    Metadata trailers = error == null ? new Metadata() : error.trailers();
    NodeThreads.whenDone(
        sent, (_, failure) -> call.close(failure == null ? status : Status.INTERNAL, trailers));
  }

  @Override
  public @Nullable Deadline deadline() {
    var client = context.getDeadline();
    return client == null
        ? null
        : Deadline.after(Duration.ofNanos(client.timeRemaining(TimeUnit.NANOSECONDS)));
  }

  @Override
  public @Nullable String metadata(String name) {
    return headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
  }

  @Override
  public boolean isEncrypted() {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
  }
}
