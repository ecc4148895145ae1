package io.quorate.server.transport.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestMemory;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * kv.proto on the wire. {@link #close} ends its streams: it refuses what is new and answers what is
 * under way.
 */
public final class KvService implements NonBlockingService, AutoCloseable {
  /** A scan whose reader takes nothing for this long gives its pinned state back. */
  static final Duration SCAN_STALL = Duration.ofSeconds(60);

  private final WriteApi writes;
  private final ReadApi reads;
  private final TopologySource topology;
  private final StatusMapper errors;

  private final Duration scanStall;
  private final Set<KvStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public KvService(WriteApi writes, ReadApi reads, TopologySource topology, StatusMapper errors) {
    this(writes, reads, topology, errors, SCAN_STALL);
  }

  KvService(
      WriteApi writes,
      ReadApi reads,
      TopologySource topology,
      StatusMapper errors,
      Duration scanStall) {
    this.writes = writes;
    this.reads = reads;
    this.topology = topology;
    this.errors = errors;

    this.scanStall = scanStall;
  }

  /**
   * Binds the methods of {@link KvGrpc} so that requests arrive encoded; see {@link
   * RequestDecoder}.
   */
  @Override
  public ServerServiceDefinition bindService() {
    List<ServerMethodDefinition<?, ?>> methods =
        List.of(
            bind(KvGrpc.getStreamMethod(), this::stream),
            bind(KvGrpc.getWriteMethod(), reply -> new SingleRequest<>(reply, errors, this::write)),
            bind(KvGrpc.getReadMethod(), reply -> new SingleRequest<>(reply, errors, this::read)),
            bind(KvGrpc.getScanMethod(), pages -> new SingleRequest<>(pages, errors, this::scan)));
    var descriptor =
        ServiceDescriptor.newBuilder(KvGrpc.SERVICE_NAME)
            .setSchemaDescriptor(KvGrpc.getServiceDescriptor().getSchemaDescriptor());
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
            Futures.eventLoop(),
            caller(),
            writes,
            reads,
            topology,
            errors,
            streams::remove);
    streams.add(stream);
    stream.open();
    InboundLimit.onExceeded(stream::abort);
    if (closed) { // close() may have looked before we were added
      stream.drain();
    }
    return stream;
  }

  private void write(ByteString encoded, SingleRequest<WriteReply> exchange) {
    var request =
        RequestDecoder.decode(encoded, WriteRequest.getDefaultInstance(), exchange.memory());
    RequestContext call = call(request.getTimeoutMs(), exchange.memory());
    exchange.reply(writes.writeAll(List.of(request), call, Futures.eventLoop()).getFirst());
  }

  private void read(ByteString encoded, SingleRequest<ReadReply> exchange) {
    var request =
        RequestDecoder.decode(encoded, ReadRequest.getDefaultInstance(), exchange.memory());
    exchange.reply(
        reads.read(request, call(request.getOptions().getTimeoutMs(), exchange.memory())));
  }

  private void scan(ByteString encoded, SingleRequest<ScanPage> exchange) {
    var request =
        RequestDecoder.decode(encoded, ScanRequest.getDefaultInstance(), exchange.memory());
    RequestContext call = call(request.getOptions().getTimeoutMs(), exchange.memory());
    new ScanStream(exchange, errors, scanStall).start(() -> reads.scan(request, call));
  }

  /** The caller's own gRPC deadline counts when it is the earlier one. */
  private static RequestContext call(int timeoutMs, RequestMemory.Reservation memory) {
    Deadline asked = Deadline.ofRequest(timeoutMs);
    io.grpc.Deadline call = Context.current().getDeadline();
    long left =
        call == null ? Long.MAX_VALUE : Math.max(0, call.timeRemaining(TimeUnit.NANOSECONDS));
    return new RequestContext(
        left < asked.remaining().toNanos() ? Deadline.after(Duration.ofNanos(left)) : asked,
        caller(),
        memory);
  }

  private static Caller caller() {
    return new Caller(Caller.Origin.CLIENT, RemoteAddressInterceptor.current());
  }

  /** Returns at once; the streams end as soon as what they have in flight is answered. */
  @Override
  public void close() {
    closed = true;
    streams.forEach(KvStream::drain);
  }

  /** Refuses new calls, and waits until those under way are answered, at most this long. */
  public void drain(Duration limit) throws InterruptedException {
    close();
    Deadline deadline = Deadline.after(limit);
    while (!streams.isEmpty() && !deadline.isPast()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }
}
