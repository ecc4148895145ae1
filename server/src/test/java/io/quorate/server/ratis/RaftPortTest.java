package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class RaftPortTest {
  @AutoClose private final StandaloneRaftHost host;

  RaftPortTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
  }

  /**
   * Ratis' own client and admin RPCs must be rejected, because they would bypass Quorate's sessions
   * and membership management.
   */
  @Test
  void rejectsRatisClientAndAdminServices() throws Exception {
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", host.port).usePlaintext().build();
    try {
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

  @Test
  void doesNotVoteOnBehalfOfAFormerMemberAtItsAddress() throws Exception {
    var member = host.start(host.voters("a", "b", "former"));
    try (var candidate = new SimulatedLeader("b", 1, "former", host.port)) {
      assertEquals(Status.Code.FAILED_PRECONDITION, failureOf(() -> candidate.requestVote(0, 0)));
    }
    assertEquals(0, member.currentTerm());
  }

  @Test
  void startsAlthoughALeaderCallsItMeanwhile() throws Exception {
    var leader = host.leader("b", 1);
    var failure = new CompletableFuture<Status.Code>();
    var member =
        host.create(
            host.voters("a", "b"),
            () -> {
              failure.complete(failureOf(() -> leader.notifySnapshot(100)));
              return host.openState();
            });

    assertDoesNotThrow(member::start);

    assertEquals(Status.Code.UNAVAILABLE, failure.get());
  }

  private static Status.Code failureOf(Executable call) {
    return Status.fromThrowable(assertThrows(Exception.class, call)).getCode();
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
