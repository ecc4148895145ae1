package io.quorate.server.grpc;

import static io.quorate.server.security.Rule.AUTHENTICATED;
import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static io.quorate.server.security.Rule.PUBLIC;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.google.common.collect.ImmutableMap;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.security.Rule;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks every call against the rule of its method and the caller's limits, before the service or
 * its placeholder sees the call. A method without a rule is denied, even while access control is
 * off. The Node and LogShipping services and full syncs are exempt, because they check the
 * certificate of a node or mirror instead. An {@code RpcService} makes these checks itself, for
 * both ports.
 *
 * @param adminRules returns the rule of an administrative method, given its full name
 * @param dataCalls counts the open calls for data, apart from watches and lock requests
 * @param healthWatches counts the health watches, which need no credentials
 * @param adminCalls counts the other calls, each of which may occupy a thread
 */
record AuthorizationInterceptor(
    Authorizer authorizer,
    GrpcErrorMapper errors,
    Function<String, @Nullable Rule> adminRules,
    ClientLimiter dataCalls,
    ClientLimiter healthWatches,
    ClientLimiter adminCalls)
    implements ServerInterceptor {
  private static final int DATA_CALL_BYTES = 3 << 10;
  private static final int ADMIN_CALL_BYTES = 64 << 10;

  private static final Map<String, Rule> RULES =
      ImmutableMap.<String, Rule>builder()
          .putAll(rule(PUBLIC, HealthGrpc.getCheckMethod(), HealthGrpc.getWatchMethod()))
          .putAll(
              rule(
                  AUTHENTICATED,
                  ServerReflectionGrpc.getServerReflectionInfoMethod(),
                  LockGrpc.getAcquireMethod(),
                  LockGrpc.getReleaseMethod(),
                  KvGrpc.getStreamMethod(),
                  KvGrpc.getWriteMethod(),
                  KvGrpc.getReadMethod(),
                  WatchGrpc.getWatchMethod()))
          .putAll(rule(CLUSTER_ADMIN, SnapshotsGrpc.getOpenMethod()))
          .putAll(
              rule(
                  UNCONFIRMED_ADMIN, SnapshotsGrpc.getReadMethod(), SnapshotsGrpc.getCloseMethod()))
          .buildOrThrow();

  /** Probes, which must not fail, and the methods whose services limit the open calls. */
  private static final Set<String> NOT_COUNTED =
      Set.of(
          HealthGrpc.getCheckMethod().getFullMethodName(),
          WatchGrpc.getWatchMethod().getFullMethodName(),
          LockGrpc.getAcquireMethod().getFullMethodName());

  AuthorizationInterceptor(
      Authorizer authorizer,
      GrpcErrorMapper errors,
      Function<String, @Nullable Rule> adminRules,
      int maxConnections) {
    this(
        authorizer,
        errors,
        adminRules,
        ClientLimiter.ofCalls("open calls", DATA_CALL_BYTES),
        ClientLimiter.ofHealthWatches(maxConnections),
        ClientLimiter.ofCalls("administrative calls", ADMIN_CALL_BYTES));
  }

  private Authorizer.Registration openCall(Caller caller, Rule rule) {
    if (rule == PUBLIC) {
      return healthWatches.acquire(caller.host());
    }
    var ofNode = (rule == AUTHENTICATED ? dataCalls : adminCalls).acquire(caller.client());
    try {
      var ofUser = authorizer.openCall(caller);
      return () -> {
        ofUser.close();
        ofNode.close();
      };
    } catch (RequestException e) {
      ofNode.close();
      throw e;
    }
  }

  private static Iterable<Map.Entry<String, Rule>> rule(
      Rule rule, MethodDescriptor<?, ?>... methods) {
    return Stream.of(methods).map(method -> Map.entry(method.getFullMethodName(), rule)).toList();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    String action = method.getFullMethodName();
    Rule rule = RULES.containsKey(action) ? RULES.get(action) : adminRules.apply(action);
    if (NodeGrpc.SERVICE_NAME.equals(method.getServiceName())
        || LogShippingGrpc.SERVICE_NAME.equals(method.getServiceName())
        || GrpcRpcCall.serves(method)
        || SnapshotService.isFullSync(method, headers)) {
      return next.startCall(call, headers);
    }
    Caller caller = CallerInterceptor.caller();
    Authorizer.Registration slot;
    try {
      if (rule == null) {
        throw authorizer.denied(
            caller,
            action,
            RequestException.of(
                ErrorCode.PERMISSION_DENIED, Outcome.NOT_APPLIED, action + " has no access rule"));
      }
      caller = authorizer.authorize(caller, rule, action);
      if (rule == AUTHENTICATED && !caller.isNode()) {
        ConnectionSlots.of(call).acquire(caller.host());
      }
      // The requests of the Kv service are counted one by one, because a stream carries many.
      if (rule != PUBLIC && !KvGrpc.SERVICE_NAME.equals(method.getServiceName())) {
        authorizer.countRequest(caller);
      }
      slot = NOT_COUNTED.contains(action) ? Authorizer.Registration.NONE : openCall(caller, rule);
    } catch (RequestException e) {
      authorizer.countIfLimited(caller, e);
      return GroupIdentityInterceptor.reject(call, errors, e);
    }
    var authorized = new AuthorizedCall<>(call, authorizer, errors, caller, rule, slot);
    return Contexts.interceptCall(
        CallerInterceptor.contextOf(caller),
        call,
        headers,
        (_, _) -> authorized.start(next, headers));
  }
}
