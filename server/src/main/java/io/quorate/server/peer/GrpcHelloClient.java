package io.quorate.server.peer;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.server.api.UnresolvedHostException;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.UnaryCall;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends two RPCs to other nodes over gRPC: Hello, which exchanges node identities, and Join, which
 * asks to be added to the cluster.
 */
public final class GrpcHelloClient implements DiscoveryClient {
  private final Function<String, Channel> channels;

  /**
   * Creates a client for the RPCs that discover other nodes and ask to join their cluster.
   *
   * @param channels a function that maps an address (host:port) to a long-lived channel that
   *     reconnects automatically
   */
  public GrpcHelloClient(Function<String, Channel> channels) {
    this.channels = channels;
  }

  @Override
  public CompletableFuture<HelloReply> hello(
      String address, HelloRequest request, Duration timeout) {
    return call(address, timeout, stub -> stub.hello(request));
  }

  @Override
  public CompletableFuture<JoinReply> join(String address, JoinRequest request, Duration timeout) {
    return call(address, timeout, stub -> stub.join(request));
  }

  private <T> CompletableFuture<T> call(
      String address,
      Duration timeout,
      Function<NodeGrpc.NodeFutureStub, ListenableFuture<T>> method) {
    return UnaryCall.future(
        () ->
            method.apply(
                NodeGrpc.newFutureStub(channels.apply(address))
                    .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)),
        failure ->
            Throwables.getRootCause(failure) instanceof UnknownHostException
                ? new UnresolvedHostException(address)
                : GrpcErrorMapper.fromStatus(failure));
  }
}
