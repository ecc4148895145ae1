package io.quorate.server.etcd;

import com.google.protobuf.Message;
import io.quorate.server.api.RpcStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Registers the methods of the services. A name is that of an {@code rpc} in etcd's protocol, such
 * as {@code "Range"}. Handlers start on {@link EtcdCall#executor}, may throw, and must not block.
 * They never see unknown fields or enum values.
 */
interface EtcdMethods {
  /** Adds a method that replies promptly. A node that stops lets its calls complete. */
  <Q extends Message> void unary(
      String name,
      Q prototype,
      BiFunction<Q, EtcdCall, CompletableFuture<? extends Message>> handler);

  /**
   * Adds a unary method that may wait indefinitely. Its calls end like streams, and the handler
   * must then give up; see {@link EtcdCall#ended}.
   */
  <Q extends Message> void waiting(
      String name,
      Q prototype,
      BiFunction<Q, EtcdCall, CompletableFuture<? extends Message>> handler);

  /**
   * Adds a server-streaming or bidirectional method. Its calls also end when the node stops, when
   * the caller's credentials are revoked, or when a required leader is lost.
   */
  <Q extends Message> void stream(
      String name, Q prototype, Function<EtcdCall, RpcStream<Q, ? extends Message>> open);
}
