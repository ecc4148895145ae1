package io.quorate.server.ratis;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.ratis.workaround.RaftRecipientInterceptor;
import io.quorate.server.security.PeerVerifier;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Requires a node certificate for every call on the Raft port, and checks that it is valid for the
 * requestor that each message names. This interceptor must see a call before the others.
 */
final class RaftAuthInterceptor implements ServerInterceptor {
  private final PeerVerifier verifier;

  RaftAuthInterceptor(PeerVerifier verifier) {
    this.verifier = verifier;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    PeerVerifier.Call caller;
    try {
      caller =
          verifier.startCall(
              call.getMethodDescriptor().getFullMethodName(),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    } catch (RequestException e) {
      return reject(call, e);
    }
    ServerCall.Listener<Q> service = next.startCall(call, headers);
    if (!caller.hasCertificate()) {
      return service;
    }
    return new ForwardingServerCallListener<>() {
      private ServerCall.Listener<Q> delegate = service;

      @Override
      protected ServerCall.Listener<Q> delegate() {
        return delegate;
      }

      @Override
      public void onMessage(Q message) {
        try {
          checkSender(caller, message);
        } catch (RequestException e) {
          if (delegate.equals(service)) {
            delegate = reject(call, e);
            service.onCancel();
          }
        }
        delegate.onMessage(message);
      }
    };
  }

  private static void checkSender(PeerVerifier.Call caller, Object message) {
    caller.requireSender(RaftRecipientInterceptor.header(message).getRequestorId().toStringUtf8());
  }

  private static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, RequestException reason) {
    Status status =
        reason.error().getCode() == ErrorCode.UNAUTHENTICATED
            ? Status.UNAUTHENTICATED
            : Status.PERMISSION_DENIED;
    call.close(status.withDescription(reason.error().getMessage()), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
