package io.quorate.server.grpc;

import io.grpc.BindableService;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A registry to which gRPC services can be added while the server is running. The server must start
 * before all services exist, because nodes exchange their identities over gRPC during startup.
 *
 * <p>A call to a Quorate service that is not registered yet fails with UNAVAILABLE and an
 * explanation. Clients retry UNAVAILABLE, whereas they would give up on gRPC's default of
 * UNIMPLEMENTED. Thread-safe.
 */
final class ServiceRegistry extends HandlerRegistry {
  private final Map<String, ServerServiceDefinition> services = new ConcurrentHashMap<>();
  private final Map<String, AdminCall<?, ?>> adminCalls = new ConcurrentHashMap<>();
  private final Set<String> nonBlocking = ConcurrentHashMap.newKeySet();
  private final Map<String, ServerMethodDefinition<?, ?>> rejectingMethods;
  private final GrpcErrorMapper errors;
  private final Supplier<String> unavailableReason;
  private volatile boolean suspended;

  /**
   * Creates an empty registry.
   *
   * @param unavailableReason the supplier of the error message for calls to an unavailable service
   */
  ServiceRegistry(GrpcErrorMapper errors, Supplier<String> unavailableReason) {
    this.errors = errors;
    this.unavailableReason = unavailableReason;
    declare(AdminCallTable.all());
    this.rejectingMethods =
        Stream.of(
                KvGrpc.getServiceDescriptor(),
                WatchGrpc.getServiceDescriptor(),
                AuthGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                LockGrpc.getServiceDescriptor(),
                LogShippingGrpc.getServiceDescriptor(),
                NodeGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .collect(
                Collectors.toUnmodifiableMap(
                    MethodDescriptor::getFullMethodName, this::rejectingMethod));
  }

  /** Defines a service whose methods are not bound by generated code. */
  static ServerServiceDefinition define(
      String name, @Nullable Object schema, ServerMethodDefinition<?, ?>... methods) {
    var descriptor = ServiceDescriptor.newBuilder(name).setSchemaDescriptor(schema);
    Stream.of(methods).forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var service = ServerServiceDefinition.builder(descriptor.build());
    Stream.of(methods).forEach(service::addMethod);
    return service.build();
  }

  void add(BindableService service, ServerInterceptor... interceptors) {
    ServerServiceDefinition definition = ServerInterceptors.intercept(service, interceptors);
    String name = definition.getServiceDescriptor().getName();
    if (service instanceof NonBlockingService) {
      nonBlocking.add(name);
    }
    services.put(name, definition);
  }

  /**
   * Rejects further client calls with UNAVAILABLE, as during startup. Calls from other nodes and
   * recovery calls are still served.
   */
  void suspend() {
    suspended = true;
  }

  /** Accepts client calls again after {@link #suspend}. */
  void resume() {
    suspended = false;
  }

  void declare(List<AdminCall<?, ?>> calls) {
    calls.forEach(call -> adminCalls.put(call.method().getFullMethodName(), call));
  }

  /** Returns the access rule of an administrative call, or null for any other method. */
  @Nullable Rule adminRule(String method) {
    AdminCall<?, ?> call = adminCalls.get(method);
    return call == null ? null : call.rule();
  }

  boolean isNonBlocking(@Nullable String service) {
    return service != null && nonBlocking.contains(service);
  }

  @Override
  public List<ServerServiceDefinition> getServices() {
    return List.copyOf(services.values());
  }

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String method, @Nullable String authority) {
    String name = MethodDescriptor.extractFullServiceName(method);
    ServerServiceDefinition service =
        name == null || (suspended && !isAlwaysServed(name, method)) ? null : services.get(name);
    if (service == null) {
      return rejectingMethods.get(method);
    }
    ServerMethodDefinition<?, ?> found = service.getMethod(method);
    return found != null && suspended && SnapshotsGrpc.SERVICE_NAME.equals(name)
        ? rejectingMirrors(found)
        : found;
  }

  /** Returns whether the gRPC method stays available while client calls are rejected. */
  private boolean isAlwaysServed(String service, String method) {
    AdminCall<?, ?> call = adminCalls.get(method);
    return service.equals(NodeGrpc.SERVICE_NAME)
        || service.equals(SnapshotsGrpc.SERVICE_NAME)
        || (call != null && call.alwaysServed());
  }

  private <Q, R> ServerMethodDefinition<Q, R> rejectingMethod(MethodDescriptor<Q, R> method) {
    return ServerMethodDefinition.create(method, (call, _) -> reject(call));
  }

  /** Rejects the snapshot downloads of mirrors, which are suspended along with LogShipping. */
  private <Q, R> ServerMethodDefinition<Q, R> rejectingMirrors(
      ServerMethodDefinition<Q, R> method) {
    return method.withServerCallHandler((call, headers) ->
        Kind.of(headers) == Kind.MIRROR
            ? reject(call)
            : method.getServerCallHandler().startCall(call, headers));
  }

  private <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call) {
    return GroupIdentityInterceptor.reject(
        call, errors, RequestException.unavailable(unavailableReason.get()));
  }
}
