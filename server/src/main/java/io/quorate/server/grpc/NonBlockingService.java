package io.quorate.server.grpc;

import io.grpc.BindableService;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Marks a gRPC service whose methods never block and use little CPU. Such a service is called
 * directly on Netty's event loop, without a thread handoff.
 */
public interface NonBlockingService extends BindableService {
  /** Defines a service whose methods have other marshallers than the generated ones. */
  static ServerServiceDefinition define(
      String name, @Nullable Object schema, ServerMethodDefinition<?, ?>... methods) {
    var descriptor = ServiceDescriptor.newBuilder(name).setSchemaDescriptor(schema);
    Stream.of(methods).forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var service = ServerServiceDefinition.builder(descriptor.build());
    Stream.of(methods).forEach(service::addMethod);
    return service.build();
  }
}
