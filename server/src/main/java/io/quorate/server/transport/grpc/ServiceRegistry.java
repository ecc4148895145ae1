package io.quorate.server.transport.grpc;

import io.grpc.BindableService;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.server.api.RequestException;
import io.quorate.server.transport.rpc.GroupHeader;
import io.quorate.server.transport.rpc.StatusMapper;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The services, which may be added while the port is open: nodes ask each other who they are before
 * any of them serves data. Until then a call to one of ours is answered UNAVAILABLE, with what the
 * node waits for: clients retry that, and give up on UNIMPLEMENTED.
 */
final class ServiceRegistry extends HandlerRegistry {
  private final Map<String, ServerServiceDefinition> services = new ConcurrentHashMap<>();
  private final Set<String> nonBlocking = ConcurrentHashMap.newKeySet();
  private final Map<String, ServerMethodDefinition<?, ?>> refusing;
  private volatile boolean withdrawn;

  /**
   * @param waitsFor what the node tells callers while it does not serve
   */
  ServiceRegistry(StatusMapper errors, Supplier<String> waitsFor) {
    this.refusing =
        Stream.of(
                KvGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                NodeGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .collect(
                Collectors.toUnmodifiableMap(
                    MethodDescriptor::getFullMethodName,
                    method -> refusing(method, errors, waitsFor)));
  }

  void add(BindableService service) {
    ServerServiceDefinition definition = service.bindService();
    String name = definition.getServiceDescriptor().getName();
    if (service instanceof NonBlockingService) {
      nonBlocking.add(name);
    }
    services.put(name, definition);
  }

  /** From now on all but other nodes are refused, as before the start. */
  void withdraw() {
    withdrawn = true;
  }

  /** Undoes {@link #withdraw}. */
  void restore() {
    withdrawn = false;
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
        name == null || (withdrawn && !isServedAlways(name, method)) ? null : services.get(name);
    return service == null ? refusing.get(method) : service.getMethod(method);
  }

  /** Members that wait for a new primary must be able to get one. */
  private static boolean isServedAlways(String service, String method) {
    return service.equals(NodeGrpc.SERVICE_NAME)
        || method.equals(ClusterGrpc.getPromoteReplicaMethod().getFullMethodName())
        || method.equals(ClusterGrpc.getResyncMethod().getFullMethodName())
        || method.equals(ClusterGrpc.getRollbacksMethod().getFullMethodName());
  }

  private static <Q, R> ServerMethodDefinition<Q, R> refusing(
      MethodDescriptor<Q, R> method, StatusMapper errors, Supplier<String> waitsFor) {
    return ServerMethodDefinition.create(
        method,
        new ServerCallHandler<>() {
          @Override
          public ServerCall.Listener<Q> startCall(ServerCall<Q, R> call, Metadata headers) {
            return GroupHeader.refuse(call, errors, RequestException.unavailable(waitsFor.get()));
          }
        });
  }
}
