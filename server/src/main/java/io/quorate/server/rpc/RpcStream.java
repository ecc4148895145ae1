package io.quorate.server.rpc;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The service's side of a call. All methods run on {@link RpcCall#executor}, and must not block. An
 * exception or a failed future ends the call with that error.
 */
public interface RpcStream<Q, R> {
  /**
   * Handles a request. The transport delivers the next one only after the result has completed and
   * {@link #poll} has returned null, so a client that does not read cannot queue up responses.
   */
  CompletableFuture<?> receive(Q request);

  /**
   * Notes that the client of a bidirectional call will send no more requests. The call stays open.
   */
  default void endOfRequests() {}

  /**
   * Returns the next response, or null if there is none yet. The transport polls only while the
   * client accepts data: after {@link RpcCall#wake}, and after each of the methods above.
   *
   * @param maxBytes {@link Integer#MAX_VALUE}, or the most that the stream should take from a watch
   *     while the connection is short of memory. It is polled again when that is over
   */
  @Nullable R poll(int maxBytes);

  /** Returns whether the last response has been polled, which ends the call successfully. */
  default boolean isFinished() {
    return false;
  }

  /** Releases the stream's resources. Runs exactly once, however the call ends. */
  default void close() {}
}
