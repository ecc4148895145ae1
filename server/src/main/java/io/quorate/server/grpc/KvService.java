package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.rpc.SingleReply;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Implements the gRPC {@code Kv} service of kv.proto on Netty's event loops. {@link #close} drains
 * the client streams: new requests are rejected, and in-flight requests complete.
 */
public final class KvService implements NonBlockingService, AutoCloseable {

  private final WriteApi writes;
  private final ReadApi reads;
  private final TopologySource topology;
  private final GrpcErrorMapper errors;

  private final Set<KvStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public KvService(
      WriteApi writes, ReadApi reads, TopologySource topology, GrpcErrorMapper errors) {
    this.writes = new IdempotencyKeyBinder(writes);
    this.reads = reads;
    this.topology = topology;
    this.errors = errors;
  }

  /**
   * Binds the methods of {@link KvGrpc} so that they receive requests as raw bytes. {@link
   * RequestDecoder} can then reserve memory for a request before decoding it.
   */
  @Override
  public ServerServiceDefinition bindService() {
    var stream = KvGrpc.getStreamMethod();
    return ServiceRegistry.define(
        KvGrpc.SERVICE_NAME,
        (ProtoFileDescriptorSupplier) () -> KvReflectionSchema.FILE,
        ServerMethodDefinition.create(
            stream.toBuilder(RequestDecoder.ENCODED, stream.getResponseMarshaller()).build(),
            ServerCalls.asyncBidiStreamingCall(this::stream)),
        GrpcRpcCall.bindNative(
            KvGrpc.getWriteMethod(),
            Integer.MAX_VALUE,
            errors,
            call -> new SingleReply<>(request -> write(request, call).thenApply(call::retain))),
        GrpcRpcCall.bindNative(
            KvGrpc.getReadMethod(),
            Integer.MAX_VALUE,
            errors,
            call -> new SingleReply<>(request -> read(request, call).thenApply(call::retain))));
  }

  private StreamObserver<ByteString> stream(StreamObserver<ServerFrame> frames) {
    Ticket ticket = AuthorizationInterceptor.TICKET.get();
    KvStream stream =
        new KvStream(
            (ServerCallStreamObserver<ServerFrame>) frames,
            AsyncCalls.eventLoop(),
            ticket,
            writes,
            reads,
            topology,
            errors,
            streams::remove);
    streams.add(stream);
    stream.open();
    InboundMemoryLimit.onExceeded(Context.current(), ticket.client(), stream::abort);
    // A concurrent close() may have missed this new stream, so start shutting the stream down here.
    if (closed) {
      stream.drain();
    }
    return stream;
  }

  /** Returns the caller of each open stream. */
  public List<Caller> callers() {
    return streams.stream().map(stream -> stream.ticket.caller()).toList();
  }

  private CompletableFuture<WriteReply> write(WriteRequest request, RpcCall call) {
    return writes
        .writeAll(List.of(request), call.context(request.getTimeoutMs()), call.executor())
        .getFirst()
        .thenApply(WriteApi::requireAccepted);
  }

  private CompletableFuture<ReadReply> read(ReadRequest request, RpcCall call) {
    return reads.read(request, call.context(request.getOptions().getTimeoutMs()));
  }

  /**
   * Starts draining all streams and returns immediately. Each stream closes once its in-flight
   * requests have completed.
   */
  @Override
  public void close() {
    closed = true;
    streams.forEach(KvStream::drain);
  }

  /**
   * Rejects new stream requests and blocks for up to {@code timeout} until in-flight requests have
   * completed.
   */
  public void drain(Duration timeout) throws InterruptedException {
    close();
    Deadline deadline = Deadline.after(timeout);
    while (!streams.isEmpty() && !deadline.isPast()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }
}
