package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Asks a member for a step of a take-over. Fails with a RequestException. */
@FunctionalInterface
public interface PromotionTransport {
  /**
   * Does not block.
   *
   * @param address {@code host:port}
   */
  CompletableFuture<TakeOverReply> ask(String address, TakeOverRequest request, Duration timeout);

  /** The next question reaches the member there even if it has come back only now. */
  default void redial(String address) {}
}
