package io.quorate.chaos.network;

import io.quorate.server.ratis.workaround.RaftRecipientInterceptor;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;

/** Connects a node's Raft port to the network, like {@link GrpcInterceptor} for Ratis' gRPC. */
record RaftInterceptor(Network.Endpoint endpoint) implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    var incoming =
        new IncomingCall(
            endpoint,
            Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)),
            call::request,
            () ->
                call.close(
                    Status.UNAVAILABLE.withDescription("a message was dropped"), new Metadata()));
    var outgoing =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void request(int count) {
            incoming.request(count);
          }

          @Override
          public void sendHeaders(Metadata responseHeaders) {
            incoming.sendHeaders(() -> call.sendHeaders(responseHeaders));
          }

          @Override
          public void sendMessage(R message) {
            incoming.sendMessage(message, () -> call.sendMessage(message));
          }

          @Override
          public void close(Status status, Metadata trailers) {
            incoming.close(() -> call.close(status, trailers));
          }
        };
    var listener = next.startCall(outgoing, headers);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(Q message) {
        record(call.getMethodDescriptor(), message, incoming);
        incoming.onMessage(message, () -> listener.onMessage(message));
      }

      @Override
      public void onHalfClose() {
        incoming.onHalfClose(listener::onHalfClose);
      }

      @Override
      public void onReady() {
        incoming.onEvent(listener::onReady);
      }

      @Override
      public void onCancel() {
        incoming.onEvent(listener::onCancel);
      }

      @Override
      public void onComplete() {
        incoming.onEvent(incoming.isBroken() ? listener::onCancel : listener::onComplete);
      }
    };
  }

  private <Q> void record(MethodDescriptor<Q, ?> method, Q request, IncomingCall call) {
    var header = RaftRecipientInterceptor.header(request);
    // A node that has lost its log changes its ID while it runs.
    endpoint.addId(header.getReplyId().toStringUtf8());
    var sender = endpoint.nameOf(header.getRequestorId().toStringUtf8());
    var isHeartbeat =
        request instanceof AppendEntriesRequestProto append && append.getEntriesCount() == 0;
    call.setSender(sender, isHeartbeat ? Connection.HEARTBEATS : Connection.ENTRIES);
    if (sender != null) {
      var address = endpoint.raftAddress;
      endpoint.linkFrom(sender).remember(kind(request), () -> send(address, method, request));
    }
  }

  private static String kind(Object request) {
    if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
      return append.getEntriesList().stream().anyMatch(LogEntryProto::hasConfigurationEntry)
          ? "configuration"
          : "entries";
    }
    return request.getClass().getName();
  }

  private static <Q, R> void send(String address, MethodDescriptor<Q, R> method, Q request) {
    var channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
    var call = channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(2, TimeUnit.SECONDS));
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    channel.shutdown();
  }
}
