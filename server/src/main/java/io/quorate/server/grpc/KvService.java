package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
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
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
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
  private final Authorizer authorizer;

  private final Set<KvStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public KvService(
      WriteApi writes,
      ReadApi reads,
      TopologySource topology,
      GrpcErrorMapper errors,
      Authorizer authorizer) {
    this.writes = new IdempotencyKeyBinder(writes);
    this.reads = reads;
    this.topology = topology;
    this.errors = errors;
    this.authorizer = authorizer;
  }

  /**
   * Binds the methods of {@link KvGrpc} so that they receive requests as raw bytes. {@link
   * RequestDecoder} can then reserve memory for a request before decoding it.
   */
  @Override
  public ServerServiceDefinition bindService() {
    List<ServerMethodDefinition<?, ?>> methods =
        List.of(
            bind(KvGrpc.getStreamMethod(), this::stream),
            bind(
                KvGrpc.getWriteMethod(),
                reply -> new SingleRequestCall<>(reply, errors, this::write)),
            bind(
                KvGrpc.getReadMethod(),
                reply -> new SingleRequestCall<>(reply, errors, this::read)));
    var descriptor =
        ServiceDescriptor.newBuilder(KvGrpc.SERVICE_NAME)
            .setSchemaDescriptor((ProtoFileDescriptorSupplier) () -> KvReflectionSchema.FILE);
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var service = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(service::addMethod);
    return service.build();
  }

  private static <R> ServerMethodDefinition<ByteString, R> bind(
      MethodDescriptor<?, R> method, ServerCalls.BidiStreamingMethod<ByteString, R> handler) {
    return ServerMethodDefinition.create(
        method.toBuilder(RequestDecoder.ENCODED, method.getResponseMarshaller()).build(),
        ServerCalls.asyncBidiStreamingCall(handler));
  }

  private StreamObserver<ByteString> stream(StreamObserver<ServerFrame> frames) {
    KvStream stream =
        new KvStream(
            (ServerCallStreamObserver<ServerFrame>) frames,
            AsyncCalls.eventLoop(),
            CallerInterceptor.caller(),
            writes,
            reads,
            topology,
            errors,
            authorizer,
            streams::remove);
    streams.add(stream);
    stream.open();
    InboundMemoryLimit.onExceeded(stream::abort);
    // A concurrent close() may have missed this new stream, so start shutting the stream down here.
    if (closed) {
      stream.drain();
    }
    return stream;
  }

  /** Returns the caller of each open stream. */
  public List<Caller> callers() {
    return streams.stream().map(stream -> stream.caller).toList();
  }

  private void write(ByteString encoded, SingleRequestCall<WriteReply> exchange) {
    var request =
        RequestDecoder.decode(encoded, WriteRequest.getDefaultInstance(), exchange.memory());
    RequestContext context = requestContext(request.getTimeoutMs(), exchange.memory());
    var reply = writes.writeAll(List.of(request), context, AsyncCalls.eventLoop()).getFirst();
    exchange.reply(reply.thenApply(WriteApi::requireAccepted));
  }

  private void read(ByteString encoded, SingleRequestCall<ReadReply> exchange) {
    var request =
        RequestDecoder.decode(encoded, ReadRequest.getDefaultInstance(), exchange.memory());
    exchange.reply(
        reads.read(
            request,
            requestContext(request.getOptions().getTimeoutMs(), exchange.memory())
                .withCancellation(exchange::isClosed)));
  }

  /**
   * Creates the request context, using the earlier of the request's timeout and the gRPC deadline.
   */
  static RequestContext requestContext(int timeoutMs, RequestMemoryLimiter.Reservation memory) {
    Deadline requested = Deadline.ofRequest(timeoutMs);
    io.grpc.Deadline grpcDeadline = Context.current().getDeadline();
    long remainingNanos =
        grpcDeadline == null
            ? Long.MAX_VALUE
            : Math.max(0, grpcDeadline.timeRemaining(TimeUnit.NANOSECONDS));
    return new RequestContext(
        remainingNanos < requested.remaining().toNanos()
            ? Deadline.after(Duration.ofNanos(remainingNanos))
            : requested,
        CallerInterceptor.caller(),
        memory);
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
