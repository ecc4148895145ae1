package io.quorate.server.grpc;

import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.internal.GrpcUtil;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.ReceiveBufferLimiter;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.AsyncCalls;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Limits the direct memory used by partially received client messages. gRPC buffers a complete
 * message for every call before the service sees it, and has no limit across calls. A call that
 * exceeds the limit, or whose message is stalled when the limit is reached, fails with {@code
 * OVERLOADED}.
 *
 * <p>There is one instance per call. Thread-safe.
 */
final class InboundMemoryLimit extends ServerStreamTracer {
  private static final Context.Key<InboundMemoryLimit> KEY = Context.key("inbound-limit");
  private static final Set<String> NODE_SERVICES =
      Set.of(NodeGrpc.SERVICE_NAME, LogShippingGrpc.SERVICE_NAME, SnapshotsGrpc.SERVICE_NAME);

  private final ReceiveBufferLimiter.Buffer buffered;
  private volatile Consumer<RequestException> abort = reason -> {};
  private volatile boolean singleRequest;
  private boolean closed;

  private InboundMemoryLimit(ReceiveBufferLimiter buffers) {
    Executor eventLoop = AsyncCalls.eventLoop();
    buffered = buffers.open(reason -> AsyncCalls.executeOrRun(eventLoop, () -> fail(reason)));
  }

  /** Returns a factory that applies the limit to all calls, except those of services for nodes. */
  static Factory factory(ReceiveBufferLimiter buffers) {
    return new Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        // gRPC would keep this header with the call, and responses are never compressed.
        headers.discardAll(GrpcUtil.MESSAGE_ACCEPT_ENCODING_KEY);
        return NODE_SERVICES.contains(
                String.valueOf(MethodDescriptor.extractFullServiceName(method)))
            ? new ServerStreamTracer() {}
            : new InboundMemoryLimit(buffers);
      }
    };
  }

  /**
   * Releases the memory of a call's only request when it reaches the service. gRPC keeps that
   * request in its buffers until the client has also ended the stream.
   */
  static final class ReleaseOnDelivery implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      InboundMemoryLimit limit = KEY.get();
      if (limit == null || !limit.singleRequest) {
        return next.startCall(call, headers);
      }
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        @Override
        public void onMessage(Q request) {
          limit.buffered.release();
          super.onMessage(request);
        }
      };
    }
  }

  /**
   * Registers the callback that aborts a call if its partially received messages exceed the memory
   * limit.
   */
  static void onExceeded(Context call, ClientKey client, Consumer<RequestException> abort) {
    InboundMemoryLimit current = KEY.get(call);
    if (current != null) {
      current.abort = abort;
      current.buffered.chargeTo(client);
    }
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, this);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    singleRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  @Override
  public void inboundWireSize(long bytes) {
    try {
      reserve(bytes);
    } catch (RequestException e) {
      fail(e);
    }
  }

  private void fail(RequestException reason) {
    if (close()) {
      abort.accept(reason);
    }
  }

  private synchronized void reserve(long bytes) {
    if (!closed) {
      buffered.grow(bytes);
    }
  }

  /** Releases the memory, and returns whether the call was still open. */
  private synchronized boolean close() {
    boolean wasOpen = !closed;
    closed = true;
    buffered.release();
    return wasOpen;
  }

  @Override
  public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
    if (!singleRequest) {
      buffered.release();
    }
  }

  @Override
  public void streamClosed(Status status) {
    close();
  }
}
