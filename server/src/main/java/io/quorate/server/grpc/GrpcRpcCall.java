package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.rpc.RpcMethod;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves one call of an {@link RpcMethod} on its connection's event loop. */
final class GrpcRpcCall extends RpcCall {
  /** The largest unary reply that the event loop encodes. */
  private static final int INLINE_REPLY_BYTES = 256 << 10;

  private final ServerCall<ByteString, Message> call;
  private final Metadata headers;
  private final Context context = Context.current();
  private final @Nullable SendBudget budget;

  /** Holds a unary reply until it is sent. Streams use the {@link #budget} instead. */
  private RequestMemoryLimiter.@Nullable Reservation replyMemory;

  private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);
  private @Nullable ByteString request;
  private boolean requested;
  private boolean halfClosed;
  private boolean responded;
  private boolean closed;
  private long unsentBytes;

  private GrpcRpcCall(RpcMethod method, ServerCall<ByteString, Message> call, Metadata headers) {
    super(method, CallerInterceptor.caller(), AsyncCalls.eventLoop());
    this.call = call;
    this.headers = headers;
    this.budget = method.isStreaming() ? SendBudget.of(caller().name()) : null;
  }

  static ServerMethodDefinition<ByteString, Message> bind(String name, RpcMethod method) {
    return ServerMethodDefinition.create(
        // A marshaller needs its prototype only to parse, and so can send any message.
        MethodDescriptor.newBuilder(
                RequestDecoder.ENCODED, ProtoUtils.marshaller(method.prototype()))
            .setFullMethodName(name)
            .setType(
                method.isStreaming()
                    ? MethodDescriptor.MethodType.BIDI_STREAMING
                    : MethodDescriptor.MethodType.UNARY)
            .setSchemaDescriptor(method)
            .build(),
        (call, headers) -> new GrpcRpcCall(method, call, headers).open());
  }

  /** Returns whether {@link #bind} created a method, which then authorizes its own calls. */
  static boolean serves(MethodDescriptor<?, ?> method) {
    return method.getSchemaDescriptor() instanceof RpcMethod;
  }

  private ServerCall.Listener<ByteString> open() {
    if (method.isStreaming()) {
      call.setOnReadyThreshold(WatchService.READY_THRESHOLD_BYTES);
    }
    method.open().accept(this);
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
      }
    };
  }

  @Override
  protected void step() {
    if (budget != null && (closed || call.isReady())) {
      budget.add(-unsentBytes);
      unsentBytes = 0;
    }
    super.step();
    if (closed && replyMemory != null) {
      var memory = replyMemory;
      AsyncCalls.whenDone(sent, (_, _) -> memory.close());
    }
    if (budget != null) {
      if (ended().isDone() || !call.isReady()) {
        budget.withdraw(task);
      }
      budget.wakeNext();
    }
  }

  @Override
  protected void onAdmitted(boolean authenticated) {
    if (authenticated) {
      ConnectionSlots.of(call).acquire(caller().host());
    }
    InboundMemoryLimit.onExceeded(context, method.shareOf(caller()), this::fail);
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
    return RequestDecoder.decode(encoded, method.prototype(), memory);
  }

  @Override
  protected int sendableBytes() {
    if (budget != null && !call.isReady()) {
      return 0;
    }
    return budget == null || budget.admit(task)
        ? Integer.MAX_VALUE
        : WatchCall.SMALL_RESPONSE_BYTES;
  }

  @Override
  protected void send(Message response) {
    if (!responded) {
      responded = true;
      call.sendHeaders(new Metadata());
    }
    if (budget == null) {
      replyMemory = RequestMemoryLimiter.ofThisProcess().open(caller().client());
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
    AsyncCalls.whenDone(
        sent,
        (_, failure) -> call.close(failure == null ? status : Status.INTERNAL, new Metadata()));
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
  public boolean isHttp() {
    return false;
  }

  @Override
  public boolean isEncrypted() {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
  }
}
