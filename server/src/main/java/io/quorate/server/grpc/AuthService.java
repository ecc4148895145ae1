package io.quorate.server.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.GetPolicyRequest;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.server.api.AuthApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;

/**
 * Implements the gRPC {@code Auth} service of auth.proto. Its methods run on the gRPC server's
 * blocking thread pool.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
  private final AuthApi api;
  private final Authorizer authorizer;
  private final UnaryReplies replies;

  public AuthService(AuthApi api, Authorizer authorizer, GrpcErrorMapper errors) {
    this.api = api;
    this.authorizer = authorizer;
    this.replies = new UnaryReplies(errors);
  }

  @Override
  public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIReply> reply) {
    replies.sendResult(reply, () -> authorizer.whoAmI(CallerInterceptor.caller()));
  }

  @Override
  public void getPolicy(GetPolicyRequest request, StreamObserver<AuthPolicy> reply) {
    replies.send(reply, () -> api.policy(requestContext(request.getTimeoutMs())));
  }

  @Override
  public void changePolicy(ChangePolicyRequest request, StreamObserver<ChangePolicyReply> reply) {
    replies.send(
        reply, () -> api.change(request.getChange(), requestContext(request.getTimeoutMs())));
  }

  private static RequestContext requestContext(int timeoutMs) {
    return new RequestContext(Deadline.ofRequest(timeoutMs), CallerInterceptor.caller());
  }
}
