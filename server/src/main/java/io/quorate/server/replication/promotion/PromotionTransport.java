package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends promotion requests to other members over the network. */
@FunctionalInterface
public interface PromotionTransport {
  /**
   * Sends a request without blocking. The returned future fails with a {@code RequestException} if
   * the call fails.
   *
   * @param address the member's gRPC address as {@code host:port}
   */
  CompletableFuture<TakeOverReply> send(String address, TakeOverRequest request, Duration timeout);

  /**
   * Reconnects to the address, so that the next request reaches the member even if it has only just
   * restarted.
   */
  default void redial(String address) {}
}
