package io.quorate.server.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.ConnectivityState;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final String NO_SETTINGS = "\0\0\0\4\0\0\0\0\0";

  // The types and flags of HTTP/2 frames.
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int ACK = 1;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  private final AtomicLong open = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();
  private final Server server =
      NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .protocolNegotiator(
              new ConnectionLimiter(
                  new FileDescriptorBudget(() -> 100, open::get, nanos::get),
                  TransportSecurity.DISABLED,
                  100))
          .build();

  @BeforeEach
  void start() throws IOException {
    server.start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void evictsTheIdleConnectionAndKeepsActiveOnesAtTheLimit() throws IOException {
    try (var client = connect();
        var idle = connect()) {
      handshake(client);
      assertNotEquals(
          -1, idle.getInputStream().read(), "expected the server's HTTP/2 SETTINGS frame");
      open.set(100);
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
      try (var second = connect()) {
        handshake(second);
        awaitClose(idle);
        try (var rejected = connect()) {
          awaitClose(rejected);
        }
        client.getOutputStream().write(NO_SETTINGS.getBytes(US_ASCII));
        awaitSettingsAck(client);
      }
    }
  }

  @Test
  void acceptsNoMoreConnectionsThanTheEventLoopsCanSetUp() throws Exception {
    var acceptor = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    var worker = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    var listener = new NioServerSocketChannel();
    var accepted = new AtomicLong();
    listener
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object connection) {
                accepted.incrementAndGet();
                context.fireChannelRead(connection);
              }
            });
    var files = new FileDescriptorBudget(() -> 10_000, open::get, nanos::get);
    var throttled =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .bossEventLoopGroup(acceptor)
            .workerEventLoopGroup(worker)
            .channelFactory(() -> listener)
            .protocolNegotiator(new ConnectionLimiter(files, TransportSecurity.DISABLED, 1000))
            .build()
            .start();
    var busy = new CompletableFuture<Void>();
    var sockets = new ArrayList<>(List.of(connect(throttled.getPort())));
    try {
      handshake(sockets.getFirst());
      worker.execute(busy::join);
      while (sockets.size() < 100) {
        sockets.add(connect(throttled.getPort()));
      }
      await().until(() -> !listener.config().isAutoRead() || accepted.get() == sockets.size());
      assertTrue(accepted.get() < 2 * AcceptThrottle.MAX_WAITING, "accepted " + accepted);
      busy.complete(null);
      handshake(sockets.getLast());
    } finally {
      busy.complete(null);
      for (Socket socket : sockets) {
        socket.close();
      }
      throttled.shutdownNow().awaitTermination();
      var _ = worker.shutdownGracefully();
      var _ = acceptor.shutdownGracefully();
    }
  }

  @Test
  void closesAConnectionThatIsNotHttp2() throws IOException {
    try (var scanner = connect()) {
      scanner.getOutputStream().write('G');
      awaitClose(scanner);
    }
  }

  @Test
  @Tag("integration") // slow
  void idleConnectionsMakeRoomForNewOnesButThoseWithCallsStayOpen() throws IOException {
    var sockets = new ArrayList<Socket>();
    try (var node = new TestGrpcServer(new ClientLimits(2, 2))) {
      var client = node.stream().receiveAll();
      await().until(() -> !client.frames.isEmpty());
      // Unlike a socket, a channel answers pings, so the keepalive timeout does not close it.
      var idle =
          NettyChannelBuilder.forAddress("127.0.0.1", node.grpcServer.port())
              .usePlaintext()
              .build();
      try {
        var _ = HealthGrpc.newBlockingStub(idle).check(HealthCheckRequest.getDefaultInstance());
        // A call that needs no credentials does not protect its connection.
        var _ =
            HealthGrpc.newBlockingStub(idle).watch(HealthCheckRequest.getDefaultInstance()).next();
        while (sockets.size() < 100) {
          sockets.add(connect(node.grpcServer.port()));
          handshake(sockets.getLast());
        }
        await().until(() -> idle.getState(false) != ConnectivityState.READY);
      } finally {
        idle.shutdownNow();
      }
      client.send(TestGrpcServer.read(1));
      client.awaitReplies(1);
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void resetsTheStreamOfARefusedCallThatTheClientLeavesOpen() throws IOException {
    try (var node = new TestGrpcServer();
        var client = connect(node.grpcServer.port())) {
      handshake(client);
      send(client, HEADERS, END_HEADERS, 1, headersOf("/no.Such/Method"));
      awaitFrame(client, RST_STREAM, 0);
    }
  }

  @Test
  void repliesThatAreNotReadCountAsOpenCalls() throws IOException {
    var tenCalls = resources(10 * 8 * (3 << 10), Long.MAX_VALUE);
    try (var node = new TestGrpcServer(new ClientLimits(100, 100), tenCalls);
        var client = connect(node.grpcServer.port())) {
      handshake(client);
      byte[] closedWindow = {0, 4, 0, 0, 0, 0};
      send(client, SETTINGS, 0, 0, closedWindow);
      int calls = 0;
      // A refusal has no message, so it is the only response that can end.
      for (int flags = 0; (flags & END_STREAM) == 0; calls++) {
        assertTrue(calls <= 20, "no call was refused");
        send(
            client, HEADERS, END_HEADERS, 2 * calls + 1, headersOf("/grpc.health.v1.Health/Check"));
        send(client, DATA, END_STREAM, 2 * calls + 1, new byte[5]);
        flags = awaitFrame(client, HEADERS, 0);
      }
      assertTrue(calls > 1);
    }
  }

  @Test
  void theHeapAndTheFileDescriptorsLowerTheLimit() {
    var configured = new ClientLimits(1_000_000, 1_000_000);
    assertEquals(new ClientLimits(49, 50), affordable(configured, 100));
    long bytes = affordable(configured, Long.MAX_VALUE).total() * (12L << 10);
    assertTrue(bytes <= Runtime.getRuntime().maxMemory() / 8);
  }

  private static ClientLimits affordable(ClientLimits configured, long fileDescriptors) {
    var process = resources(ProcessResources.unshared().heapBytes(), fileDescriptors);
    return new Admission(Authorizer.DISABLED, process, configured).grpcConnections();
  }

  private static ProcessResources resources(long heapBytes, long fileDescriptors) {
    var usual = ProcessResources.unshared();
    return new ProcessResources(
        heapBytes,
        usual.monitor(),
        usual.requests(),
        usual.largeReplies(),
        usual.grpcBuffers(),
        usual.httpBuffers(),
        usual.unsentEvents(),
        new FileDescriptorBudget(() -> fileDescriptors, () -> 0, System::nanoTime));
  }

  private Socket connect() throws IOException {
    return connect(server.getPort());
  }

  private static Socket connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static void handshake(Socket socket) throws IOException {
    socket.getOutputStream().write((PREFACE + NO_SETTINGS).getBytes(US_ASCII));
    awaitSettingsAck(socket);
  }

  private static void awaitSettingsAck(Socket socket) throws IOException {
    awaitFrame(socket, SETTINGS, ACK);
  }

  /** Reads HTTP/2 frames until one has the given type and flags, and returns all of its flags. */
  @CanIgnoreReturnValue
  private static int awaitFrame(Socket socket, int type, int flags) throws IOException {
    byte[] header;
    do {
      header = socket.getInputStream().readNBytes(9);
      assertEquals(9, header.length, "the server closed the connection");
      socket.getInputStream().skipNBytes((header[1] & 0xff) << 8 | (header[2] & 0xff));
    } while (header[3] != type || (header[4] & flags) != flags);
    return header[4];
  }

  private static void send(Socket socket, int type, int flags, int stream, byte[] payload)
      throws IOException {
    var frame =
        ByteBuffer.allocate(9 + payload.length)
            .putInt(payload.length << 8 | type)
            .put((byte) flags)
            .putInt(stream)
            .put(payload);
    socket.getOutputStream().write(frame.array());
  }

  /** Encodes the headers of a gRPC call as HPACK literals. */
  private static byte[] headersOf(String path) {
    var block = new StringBuilder();
    for (String header :
        List.of(
            ":method POST",
            ":scheme http",
            ":path " + path,
            "content-type application/grpc",
            "te trailers")) {
      block.append('\0');
      for (String text : header.split(" ", 2)) {
        block.append((char) text.length()).append(text);
      }
    }
    return block.toString().getBytes(US_ASCII);
  }

  private static void awaitClose(Socket socket) throws IOException {
    while (socket.getInputStream().read() >= 0) {
      // Discard whatever the server sends, because only the end of the stream matters.
    }
  }
}
