package io.quorate.server.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.ManualClock;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Membership;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/**
 * Tests a peer whose connection stays open but delivers no responses, as after a network partition.
 */
@Timeout(60)
@Tag("integration")
class UnresponsivePeerTest {
  private static final PeerFrame TERM =
      PeerFrame.newBuilder().setTermRequest(TermRequest.newBuilder().setTerm(7)).build();

  private final FakeGroup local = new FakeGroup("a", "a", "b").becomeFollower("b", 7);
  private final ManualClock clock = new ManualClock();
  private final Ticker ticker = new Ticker(clock);
  private final PeerConnectionManager connections =
      new PeerConnectionManager(
          local, Dialer.plaintext(), ticker, LoggerFactory.getLogger(PeerConnectionManager.class));
  private final AtomicInteger streams = new AtomicInteger();
  private final AtomicInteger hellos = new AtomicInteger();
  private volatile int maxHelloReplies = 1;
  private final AtomicInteger sockets = new AtomicInteger();
  private volatile int rejectedStreams;
  private volatile RequestException rejection =
      RequestException.unavailable("this node is starting");
  private volatile CompletableFuture<Boolean> mayReply = CompletableFuture.completedFuture(true);
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("localhost", 0))
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public Attributes transportReady(Attributes attributes) {
                    sockets.incrementAndGet();
                    return attributes;
                  }
                })
            .addService(
                new NodeGrpc.NodeImplBase() {
                  @Override
                  public StreamObserver<PeerFrame> peerStream(StreamObserver<PeerFrame> replies) {
                    streams.incrementAndGet();
                    return new HellosOnly(replies);
                  }
                })
            .build()
            .start();
    local.membership =
        new Membership(
            Set.of("a", "b"),
            Set.of(),
            Set.of(),
            List.of(FakeGroup.peer("b", "localhost:" + server.getPort())));
  }

  @AfterEach
  void stop() {
    connections.close();
    ticker.close();
    server.shutdownNow();
  }

  private final class HellosOnly implements StreamObserver<PeerFrame> {
    private final StreamObserver<PeerFrame> replies;

    HellosOnly(StreamObserver<PeerFrame> replies) {
      this.replies = replies;
    }

    @Override
    public void onNext(PeerFrame frame) {
      if (streams.get() <= rejectedStreams) {
        replies.onError(GrpcErrorMapper.peerRejection(rejection));
      } else if (frame.hasHello()
          && frame.getId() == 0
          && hellos.incrementAndGet() <= maxHelloReplies) {
        mayReply.join();
        replies.onNext(
            PeerFrameHeaderCodec.of(FakeGroup.GROUP)
                .stamp(PeerFrame.newBuilder().setHello(PeerHello.newBuilder().setFrom("b"))));
      }
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  private PeerConnectionException sendAndExpectFailure(Duration timeout) {
    var response = connections.request("b", TERM, clock.after(timeout));
    await().until(() -> connections.isUp("b"));
    // The steps are small, so that the peer has many polls in which to respond to a probe.
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          if (!response.isDone()) {
            clock.advance(Duration.ofMillis(25));
            connections.sweep();
          }
          return response.isDone();
        });
    ExecutionException failure = assertThrows(ExecutionException.class, response::get);
    return assertInstanceOf(PeerConnectionException.class, failure.getCause());
  }

  @Test
  void keepsTheConnectionToAPeerThatIsStarting() {
    connectAfter(3);
    assertEquals(1, sockets.get());
  }

  @Test
  void keepsTheConnectionToTheReplacementOfAPeer() {
    rejection = RequestException.refused("this is node c, not b");
    connectAfter(3);
    assertEquals(1, sockets.get());
  }

  @Test
  void eventuallyResolvesTheAddressOfARejectingNodeAgain() {
    rejectedStreams = 2;
    connections.sweep();
    await().until(() -> connections.isBroken("b"));
    clock.advance(Duration.ofMinutes(1));
    connectAfter(2);
    assertEquals(2, sockets.get());
  }

  private void connectAfter(int rejections) {
    rejectedStreams = rejections;
    await()
        .until(() -> {
          // The clock does not advance during the first handshake, which may be slow.
          if (connections.isBroken("b")) {
            clock.advance(Duration.ofMillis(50));
          }
          connections.sweep();
          return connections.isUp("b");
        });
    assertEquals(rejections + 1, streams.get());
  }

  /** Each new attempt would take as long, and add a TLS handshake to the peer's load. */
  @Test
  void completesTheHandshakeWithAnOverloadedPeer() {
    mayReply = new CompletableFuture<>();
    var response = connections.request("b", TERM, clock.after(Duration.ofSeconds(30)));
    await().until(() -> hellos.get() == 1);
    clock.advance(Duration.ofSeconds(8));
    connections.sweep();
    await().until(response::isCompletedExceptionally);

    mayReply.complete(true);

    await().until(() -> connections.isUp("b"));
    assertEquals(1, streams.get());
  }

  @Test
  void eventuallyAbandonsAHandshake() {
    maxHelloReplies = 0;
    await()
        .until(() -> {
          connections.sweep();
          if (hellos.get() == 1) {
            clock.advance(Duration.ofMillis(500));
          }
          return streams.get() > 1;
        });
  }

  @Test
  void closesAStreamThatDoesNotRespondToAProbe() {
    PeerConnectionException failure = sendAndExpectFailure(Duration.ofSeconds(30));
    assertTrue(failure.sent());
    assertFalse(failure.timedOut(), "the request should fail before its deadline");
    assertEquals(2, hellos.get(), "the peer should have been probed once");
    assertFalse(connections.isBroken("b"), "an unresponsive peer is not reported as disconnected");
  }

  @Test
  void givesUpSoonerOnALeaderThatHasBeenReplaced() {
    var response = connections.request("b", TERM, clock.after(Duration.ofSeconds(30)));
    await().until(() -> connections.isUp("b"));
    connections.sweep();
    clock.advance(Duration.ofMillis(600));
    connections.sweep();
    await().until(() -> hellos.get() == 2);
    clock.advance(Duration.ofMillis(600));
    connections.sweep();
    assertFalse(response.isDone(), "the leader may only be slow");

    local.becomeLeader(8);
    connections.sweep();
    await().until(response::isCompletedExceptionally);
  }

  @Test
  void keepsTheStreamToASlowPeerThatRespondsToProbes() {
    maxHelloReplies = Integer.MAX_VALUE;
    PeerConnectionException failure = sendAndExpectFailure(Duration.ofSeconds(4));
    assertTrue(failure.timedOut());
    assertEquals(1, streams.get());
  }
}
