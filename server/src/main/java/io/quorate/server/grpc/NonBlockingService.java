package io.quorate.server.grpc;

import io.grpc.BindableService;

/**
 * Marks a gRPC service whose methods never block and use little CPU. Such a service is called
 * directly on Netty's event loop, without a thread handoff.
 */
public interface NonBlockingService extends BindableService {}
