package io.quorate.server.grpc;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.quorate.command.Limits;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.config.HeapShare;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.RpcStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements the gRPC {@code Watch} service of watch.proto on Netty's event loops. */
public record WatchService(WatchApi watches, GrpcErrorMapper errors) implements NonBlockingService {
  /** Leaves room for the two bounds of a range, and for the key in a snapshot's cursor. */
  private static final int MAX_REQUEST_BYTES = 4 * Limits.KEY_BYTES;

  private static final long ENCODED_CACHE_BYTES = HeapShare.WATCH_RESPONSES.bytes();

  @Override
  public ServerServiceDefinition bindService() {
    return ServiceRegistry.define(
        WatchGrpc.SERVICE_NAME,
        WatchGrpc.getServiceDescriptor().getSchemaDescriptor(),
        GrpcRpcCall.bindNative(
            WatchGrpc.getWatchMethod().toBuilder()
                .setResponseMarshaller(new SharedEncoder())
                .build(),
            MAX_REQUEST_BYTES,
            errors,
            Responses::new));
  }

  private final class Responses implements RpcStream<WatchRequest, WatchResponse> {
    private final RpcCall call;
    private CompletableFuture<WatchStream> opening = new CompletableFuture<>();
    private volatile @Nullable WatchStream stream;

    Responses(RpcCall call) {
      this.call = call;
    }

    @Override
    public CompletableFuture<?> receive(WatchRequest request) {
      opening = watches.watch(request, call.context(request.getOptions().getTimeoutMs()));
      return opening.thenAccept(opened -> {
        opened.onAvailable(call::wake);
        stream = opened;
      });
    }

    @Override
    public @Nullable WatchResponse poll(int maxBytes) {
      if (stream == null) {
        return null;
      }
      return maxBytes == Integer.MAX_VALUE ? stream.poll() : stream.pollRecent(maxBytes);
    }

    @Override
    public void close() {
      var _ = opening.thenAccept(WatchStream::close);
    }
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
