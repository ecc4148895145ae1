package io.quorate.server.peer;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends Hello (discovery) and Join requests to nodes that are known only by address. The returned
 * futures fail if no response arrives within the timeout.
 */
public interface DiscoveryClient {
  CompletableFuture<HelloReply> hello(String address, HelloRequest request, Duration timeout);

  CompletableFuture<JoinReply> join(String address, JoinRequest request, Duration timeout);
}
