package io.quorate.server.etcd;

import io.quorate.etcd.proto.AuthStatusRequest;
import io.quorate.etcd.proto.AuthStatusResponse;
import io.quorate.etcd.proto.AuthenticateRequest;
import io.quorate.etcd.proto.AuthenticateResponse;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.RpcCall;
import io.quorate.server.security.Authorizer;
import java.util.concurrent.CompletableFuture;

/** Serves etcd's authentication. A Quorate token is both the password and the resulting token. */
record EtcdAuth(Admission admission) {
  private static final String ACTION = "etcdserverpb.Auth/Authenticate";

  void register(EtcdRouter router) {
    router.unary("Authenticate", AuthenticateRequest.getDefaultInstance(), this::authenticate);
    router.unary(
        "AuthStatus",
        AuthStatusRequest.getDefaultInstance(),
        (_, call) ->
            CompletableFuture.completedFuture(
                AuthStatusResponse.newBuilder()
                    .setHeader(call.member().header())
                    .setEnabled(admission.authorizer().isEnforced())
                    .setAuthRevision(1)
                    .build()));
  }

  /** Returns the sender of a call, with its token if it sent one in the way of etcd's clients. */
  static Caller callerOf(RpcCall call) {
    String token = call.metadata("token");
    if (token == null && call.caller().credentials() instanceof Credentials.Token) {
      token = call.metadata("authorization");
    }
    return token == null || token.isEmpty() ? call.caller() : withToken(call.caller(), token);
  }

  private static Caller withToken(Caller caller, String token) {
    String header = token.contains(" ") ? token : "Bearer " + token;
    return new Caller(
        Caller.Origin.CLIENT,
        caller.name(),
        Credentials.of(caller.credentials(), header),
        Principal.NONE,
        caller.clientName());
  }

  private CompletableFuture<AuthenticateResponse> authenticate(
      AuthenticateRequest request, EtcdCall call) {
    Authorizer authorizer = admission.authorizer();
    if (!authorizer.isEnforced()) {
      throw EtcdError.AUTH_NOT_ENABLED.exception();
    }
    String token = request.getPassword().strip();
    try {
      Caller user = admission.authenticate(withToken(call.caller(), token), ACTION);
      if (!user.principal().user().equals(request.getName())) {
        throw authorizer.denied(
            user, ACTION, RequestException.unauthenticated("the token belongs to another user"));
      }
    } catch (RequestException e) {
      throw EtcdError.hasCode(e, ErrorCode.UNAUTHENTICATED) ? EtcdError.AUTH_FAILED.exception() : e;
    }
    return CompletableFuture.completedFuture(
        AuthenticateResponse.newBuilder()
            .setHeader(call.member().header())
            .setToken(token)
            .build());
  }
}
