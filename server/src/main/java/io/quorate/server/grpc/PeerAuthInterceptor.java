package io.quorate.server.grpc;

import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.PeerVerifier;

/**
 * Requires a node certificate for every call to {@link NodeService} and for a member's snapshot
 * download, and checks that it is valid for the sender that each message names. {@link
 * LogShippingService} and a mirror's download also accept mirror certificates. Bearer tokens are
 * ignored.
 */
final class PeerAuthInterceptor implements ServerInterceptor {
  private final PeerVerifier verifier;
  private final GrpcErrorMapper errors;

  PeerAuthInterceptor(PeerVerifier verifier, GrpcErrorMapper errors) {
    this.verifier = verifier;
    this.errors = errors;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    PeerVerifier.Call caller;
    var method = call.getMethodDescriptor();
    var remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    boolean forMirror =
        LogShippingGrpc.SERVICE_NAME.equals(method.getServiceName())
            || (SnapshotService.isFullSync(method, headers) && Kind.of(headers) == Kind.MIRROR);
    try {
      caller =
          forMirror
              ? verifier.startShippingCall(method.getFullMethodName(), remote, session)
              : verifier.startCall(method.getFullMethodName(), remote, session);
    } catch (RequestException e) {
      return GroupIdentityInterceptor.reject(call, errors, e);
    }
    ServerCall.Listener<Q> service = next.startCall(call, headers);
    if (forMirror || !caller.hasCertificate()) {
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
            delegate = GroupIdentityInterceptor.reject(call, errors, e);
            service.onCancel();
          }
        }
        delegate.onMessage(message);
      }
    };
  }

  private static void checkSender(PeerVerifier.Call caller, Object message) {
    switch (message) {
      case HelloRequest hello when hello.hasFrom() -> caller.requireSender(member(hello.getFrom()));
      case JoinRequest join -> caller.requireSender(member(join.getFrom()));
      case OpenSnapshotRequest open -> caller.requireSender(open.getReaderId());
      case PeerFrame frame -> checkFrame(caller, frame);
      default -> {}
    }
  }

  private static void checkFrame(PeerVerifier.Call caller, PeerFrame frame) {
    switch (frame.getKindCase()) {
      case HELLO -> caller.requireSender(frame.getHello().getFrom(), frame.getHello().getGrpc());
      case PROGRESS -> caller.requireSender(frame.getProgress().getNodeId());
      case LEADERSHIP_INTENT -> caller.requireSender(frame.getLeadershipIntent().getNodeId());
      case FORMER_LEADER -> caller.requireSender(frame.getFormerLeader().getNodeId());
      default -> {}
    }
  }

  private static PeerVerifier.Member member(Identity sender) {
    return new PeerVerifier.Member(sender.getNodeId(), sender.getName(), sender.getGrpc());
  }
}
