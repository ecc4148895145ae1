package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftPortTest {
  /**
   * Ratis' own client and admin RPCs must be rejected, because they would bypass Quorate's sessions
   * and membership management.
   */
  @Test
  void rejectsRatisClientAndAdminServices(@TempDir Path directory) throws Exception {
    int port = TestRatis.freePort();
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try (var _ = TestRatis.host("a", TestRatis.settings(directory, port, Duration.ofMillis(300)))) {
      var methods =
          Stream.of(
                  RaftClientProtocolServiceGrpc.getServiceDescriptor(),
                  AdminProtocolServiceGrpc.getServiceDescriptor())
              .flatMap(service -> service.getMethods().stream())
              .toList();
      for (MethodDescriptor<?, ?> method : methods) {
        assertEquals(
            Status.Code.PERMISSION_DENIED, call(channel, method), method.getFullMethodName());
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private static <Q, R> Status.Code call(Channel channel, MethodDescriptor<Q, R> method)
      throws Exception {
    var closed = new CompletableFuture<Status>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<R>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    // A unary gRPC call is not sent until the client half-closes it.
    call.halfClose();
    return closed.get(30, TimeUnit.SECONDS).getCode();
  }
}
