package io.quorate.server.grpc;

import static io.grpc.reflection.v1.ServerReflectionGrpc.getServerReflectionInfoMethod;
import static io.quorate.server.api.Priority.NORMAL;
import static io.quorate.server.api.Priority.URGENT;
import static io.quorate.server.security.Rule.AUTHENTICATED;
import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static io.quorate.server.security.Rule.PUBLIC;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.google.common.collect.Maps;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthGrpc;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.CallType.Kind;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Priority;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes every call of the native API to {@link Admission}, before the service or its placeholder
 * sees the call. A method without a rule is denied, even while access control is off. The Node and
 * LogShipping services and full syncs are exempt, because they check the certificate of a node or
 * mirror instead. An {@code RpcService} admits its calls itself, for gRPC and HTTP.
 *
 * @param adminRules returns the rule of an administrative method, given its full name
 */
record AuthorizationInterceptor(
    Admission admission, GrpcErrorMapper errors, Function<String, @Nullable Rule> adminRules)
    implements ServerInterceptor {
  /** The ticket of the current call. */
  static final Context.Key<Ticket> TICKET = Context.key("ticket");

  /** The methods that are not administrative calls, by their full names. */
  private static final Map<String, CallType> TYPES =
      Maps.uniqueIndex(
          List.of(
              type(HealthGrpc.getCheckMethod(), PUBLIC, Kind.UNARY, NORMAL),
              type(HealthGrpc.getWatchMethod(), PUBLIC, Kind.WATCH, NORMAL),
              type(getServerReflectionInfoMethod(), AUTHENTICATED, Kind.STREAM, NORMAL),
              type(LockGrpc.getAcquireMethod(), AUTHENTICATED, Kind.WAITING, URGENT),
              type(LockGrpc.getReleaseMethod(), AUTHENTICATED, Kind.UNARY, URGENT),
              type(KvGrpc.getStreamMethod(), AUTHENTICATED, Kind.STREAM, null),
              type(KvGrpc.getWriteMethod(), AUTHENTICATED, Kind.UNARY, null),
              type(KvGrpc.getReadMethod(), AUTHENTICATED, Kind.UNARY, NORMAL),
              type(WatchGrpc.getWatchMethod(), AUTHENTICATED, Kind.WATCH, NORMAL),
              type(SnapshotsGrpc.getOpenMethod(), CLUSTER_ADMIN, Kind.UNARY, NORMAL),
              type(SnapshotsGrpc.getReadMethod(), UNCONFIRMED_ADMIN, Kind.STREAM, NORMAL),
              type(SnapshotsGrpc.getCloseMethod(), UNCONFIRMED_ADMIN, Kind.UNARY, NORMAL)),
          CallType::action);

  private static CallType type(
      MethodDescriptor<?, ?> method, Rule rule, Kind kind, @Nullable Priority priority) {
    return new CallType(method.getFullMethodName(), rule, kind, priority);
  }

  private CallType typeOf(String method, Caller caller) {
    Rule admin = adminRules.apply(method);
    CallType type =
        admin == null ? TYPES.get(method) : new CallType(method, admin, Kind.UNARY, NORMAL);
    if (type == null) {
      var error = RequestException.permissionDenied(method + " has no access rule");
      throw admission.authorizer().denied(caller, method, error);
    }
    return type;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    if (NodeGrpc.SERVICE_NAME.equals(method.getServiceName())
        || LogShippingGrpc.SERVICE_NAME.equals(method.getServiceName())
        || GrpcRpcCall.serves(method)
        || SnapshotService.isFullSync(method, headers)) {
      return next.startCall(call, headers);
    }
    Caller caller = CallerInterceptor.caller();
    Ticket ticket;
    try {
      CallType type = typeOf(method.getFullMethodName(), caller);
      ticket = admission.admit(type, caller, ConnectionSlots.of(call)::acquire);
    } catch (RequestException e) {
      return GroupIdentityInterceptor.reject(call, errors, e);
    }
    if (ticket.type().rule() == PUBLIC) {
      ConnectionLimiter.onPublicCall(call, Context.current());
    }
    var authorized = new AuthorizedCall<>(call, admission.authorizer(), errors, ticket);
    return Contexts.interceptCall(
        CallerInterceptor.contextOf(ticket.caller()).withValue(TICKET, ticket),
        call,
        headers,
        (_, _) -> authorized.start(next, headers));
  }
}
