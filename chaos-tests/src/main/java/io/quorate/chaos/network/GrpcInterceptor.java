package io.quorate.chaos.network;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.util.Objects;

/** Connects a node's gRPC port to the network, and names the node in the calls that it makes. */
record GrpcInterceptor(Network.Endpoint endpoint) implements ClientInterceptor, ServerInterceptor {
  private static final Metadata.Key<String> SENDER =
      Metadata.Key.of("test-sender", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    var headers = new Metadata();
    headers.put(SENDER, endpoint.name);
    return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
  }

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
    incoming.setSender(headers.get(SENDER), Connection.PEER);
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
}
