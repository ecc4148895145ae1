package io.quorate.server.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.rpc.UnaryCall;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Makes the calls of a mirror to the LogShipping service of its upstreams. Thread-safe. */
public final class LogShippingClient {

  /** The number of messages of a stream that are buffered while an earlier one is being applied. */
  private static final int BUFFERED_MESSAGES = 4;

  private final NodeChannels channels;

  private final LongConsumer onLogBytes;

  /**
   * Creates a client.
   *
   * @param onLogBytes receives the size of each batch that has entries
   */
  public LogShippingClient(NodeChannels channels, LongConsumer onLogBytes) {
    this.channels = channels;

    this.onLogBytes = onLogBytes;
  }

  /** Opens a stream without blocking. The caller must close it. */
  public Tail tail(String address, TailStart start) {
    var tail = new Tail(connect(address));
    tail.send(TailRequest.newBuilder().setStart(start).build());
    return tail;
  }

  /** Requests the status of the cluster. The future fails with a {@link RequestException}. */
  public CompletableFuture<ClusterStatus> status(String address, Duration timeout) {
    return UnaryCall.future(() ->
        LogShippingGrpc.newFutureStub(connect(address))
            .withDeadlineAfter(timeout)
            .status(StatusRequest.getDefaultInstance()));
  }

  private Channel connect(String address) {
    channels.redial(address);
    return channels.to(address);
  }

  /** A stream of log entries. One thread receives from it, and any thread may send. */
  public final class Tail implements AutoCloseable {
    private final ClientCall<TailRequest, TailResponse> call;

    /** The messages that have arrived. Flow control limits their number. Empty marks the end. */
    private final BlockingQueue<Optional<TailResponse>> received = new LinkedBlockingQueue<>();

    private volatile RequestException failure =
        RequestException.unavailable("the upstream closed the stream");

    /** The time of the last sign that the upstream is sending, or was allowed to send again. */
    private volatile long activeNanos = System.nanoTime();

    @GuardedBy("this")
    private boolean closed;

    private Tail(Channel channel) {
      // Count parts of a message too, because a batch can take a long time on a slow network.
      var tracer =
          new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
              return new ClientStreamTracer() {
                @Override
                public void inboundWireSize(long bytes) {
                  if (bytes > 0) {
                    activeNanos = System.nanoTime();
                  }
                }
              };
            }
          };
      call =
          channel.newCall(
              LogShippingGrpc.getTailMethod(), CallOptions.DEFAULT.withStreamTracerFactory(tracer));
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(TailResponse response) {
              received.add(Optional.of(response));
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              if (!status.isOk()) {
                failure = describe(status, trailers);
              }
              received.add(Optional.empty());
            }
          },
          new Metadata());
      call.request(BUFFERED_MESSAGES);
    }

    private static RequestException describe(Status status, Metadata trailers) {
      if (status.getCode() == Status.Code.UNIMPLEMENTED) {
        return RequestException.unavailable(
            "the node does not ship its log; check the address, or upgrade the node");
      }
      Throwable cause = status.getCause();
      return cause == null
          ? GrpcErrorMapper.fromStatus(status.asException(trailers))
          : RequestException.unavailable(
              Objects.requireNonNullElse(cause.getMessage(), cause.toString())
                  .replaceFirst("^finishConnect.*?: ", ""));
    }

    /**
     * Returns the next message, or null if none arrives within {@code wait}.
     *
     * @throws RequestException if the stream has ended, or has been silent for {@code silence}
     */
    public @Nullable TailResponse poll(Duration wait, Duration silence) {
      Optional<TailResponse> next;
      try {
        next = received.poll(wait.toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw RequestException.unavailable("interrupted");
      }
      if (next != null) {
        TailResponse response = next.orElseThrow(() -> failure);
        activeNanos = System.nanoTime();
        call.request(1);
        if (response.getBatch().getEntriesCount() > 0) {
          onLogBytes.accept(response.getSerializedSize());
        }
        return response;
      }
      if (System.nanoTime() - activeNanos > silence.toNanos()) {
        throw RequestException.unavailable(
            "the upstream has sent nothing for " + silence.toSeconds() + " s");
      }
      return null;
    }

    /** Sends a message without blocking. Does nothing if the stream has ended. */
    public synchronized void send(TailRequest request) {
      if (!closed) {
        call.sendMessage(request);
      }
    }

    @Override
    public synchronized void close() {
      closed = true;
      call.cancel("the mirror has ended the stream", null);
    }
  }
}
