package io.quorate.server.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the client of the Hello RPC against a real gRPC server. */
class GrpcHelloClientTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new NodeGrpc.NodeImplBase() {
                  @Override
                  public void hello(HelloRequest request, StreamObserver<HelloReply> reply) {
                    if (request.getFrom().getName().equals("unresponsive")) {
                      return;
                    }
                    reply.onNext(HelloReply.newBuilder().setLeaderGrpc("n1:0").build());
                    reply.onCompleted();
                  }
                })
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()))
            .usePlaintext()
            .build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  private static RequestException failure(CompletableFuture<?> call) {
    return assertInstanceOf(
        RequestException.class, assertThrows(CompletionException.class, call::join).getCause());
  }

  @Test
  void helloReturnsTheReply() {
    var client = new GrpcHelloClient(address -> channel);
    assertEquals(
        "n1:0",
        client.hello("n2:0", HelloRequest.getDefaultInstance(), TIMEOUT).join().getLeaderGrpc());
  }

  @Test
  void timesOutIfTheNodeDoesNotRespond() {
    var client = new GrpcHelloClient(address -> channel);
    HelloRequest.Builder request = HelloRequest.newBuilder();
    request.getFromBuilder().setName("unresponsive");
    assertEquals(
        ErrorCode.TIMEOUT,
        failure(client.hello("n2:0", request.build(), Duration.ofMillis(50))).error().getCode());
  }

  @Test
  void anInvalidAddressFailsTheFutureInsteadOfThrowing() {
    var client =
        new GrpcHelloClient(address -> {
          throw new IllegalArgumentException("not an address: " + address);
        });
    failure(client.hello("?", HelloRequest.getDefaultInstance(), TIMEOUT));
  }
}
