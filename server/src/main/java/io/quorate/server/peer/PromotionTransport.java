package io.quorate.server.peer;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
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
  CompletableFuture<PromotionStepReply> send(
      String address, PromotionStepRequest request, Duration timeout);

  /**
   * Reconnects to the address, so that the next request reaches the member even if it has only just
   * restarted.
   */
  default void redial(String address) {}
}
