package io.quorate.server.grpc;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.config.HeapShare;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Implements the gRPC {@code Watch} service of watch.proto on Netty's event loops. */
public final class WatchService implements NonBlockingService {
  /** A limit that leaves room for the longest key and cursor. An open watch keeps its request. */
  private static final int MAX_REQUEST_BYTES = 16 << 10;

  /** The amount of unsent data at which a stream stops taking responses. */
  static final int READY_THRESHOLD_BYTES = 8 << 10;

  private static final long ENCODED_CACHE_BYTES = HeapShare.WATCH_RESPONSES.bytes();

  private final WatchApi watches;
  private final GrpcErrorMapper errors;

  public WatchService(WatchApi watches, GrpcErrorMapper errors) {
    this.watches = watches;
    this.errors = errors;
  }

  @Override
  public ServerServiceDefinition bindService() {
    MethodDescriptor<ByteString, WatchResponse> method =
        WatchGrpc.getWatchMethod().toBuilder(RequestDecoder.ENCODED, new SharedEncoder()).build();
    return ServerServiceDefinition.builder(
            ServiceDescriptor.newBuilder(WatchGrpc.SERVICE_NAME)
                .setSchemaDescriptor(WatchGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(method)
                .build())
        .addMethod(method, ServerCalls.asyncBidiStreamingCall(this::startCall))
        .build();
  }

  private StreamObserver<ByteString> startCall(StreamObserver<WatchResponse> responses) {
    ((ServerCallStreamObserver<WatchResponse>) responses)
        .setOnReadyThreshold(READY_THRESHOLD_BYTES);
    return new SingleRequestCall<>(responses, errors, this::watch);
  }

  private void watch(ByteString encoded, SingleRequestCall<WatchResponse> exchange) {
    if (encoded.size() > MAX_REQUEST_BYTES) {
      throw RequestException.tooLarge(
          "watch request has %d bytes, but at most %d are allowed"
              .formatted(encoded.size(), MAX_REQUEST_BYTES));
    }
    var request =
        RequestDecoder.decode(encoded, WatchRequest.getDefaultInstance(), exchange.memory());
    RequestContext context =
        KvService.requestContext(request.getOptions().getTimeoutMs(), exchange.memory());
    new WatchCall(exchange, errors, SendBudget.of(context.caller().name()))
        .start(AsyncCalls.call(() -> watches.watch(request, context)));
  }

  /** Serializes a response only once, although it is sent to all watchers of its target. */
  private static final class SharedEncoder implements MethodDescriptor.Marshaller<WatchResponse> {
    // Weak keys are compared by identity.
    private final Cache<WatchResponse, byte[]> encoded =
        CacheBuilder.newBuilder()
            .weakKeys()
            .maximumWeight(ENCODED_CACHE_BYTES)
            .<WatchResponse, byte[]>weigher((_, bytes) -> bytes.length)
            .build();

    @Override
    public InputStream stream(WatchResponse response) {
      if (response.getEventsCount() == 0) {
        return new EncodedMessage(response.toByteArray());
      }
      byte[] bytes = encoded.getIfPresent(response);
      if (bytes == null) {
        bytes = response.toByteArray();
        encoded.put(response, bytes);
      }
      return new EncodedMessage(bytes);
    }

    @Override
    public WatchResponse parse(InputStream in) {
      return WatchGrpc.getWatchMethod().parseResponse(in);
    }
  }

  /** A stream that gRPC copies into its frames without an intermediate buffer. */
  private static final class EncodedMessage extends ByteArrayInputStream
      implements Drainable, KnownLength {
    EncodedMessage(byte[] bytes) {
      super(bytes);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int remaining = count - pos;
      target.write(buf, pos, remaining);
      pos = count;
      return remaining;
    }
  }
}
