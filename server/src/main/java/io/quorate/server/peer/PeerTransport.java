package io.quorate.server.peer;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.server.api.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * Sends requests and one-way notifications to the other members. Implementations are thread-safe
 * and never block. Sending may run the callbacks of other requests and of connection listeners, so
 * callers must not hold a lock.
 */
public interface PeerTransport {
  /**
   * Sends a request to a peer and returns the response. The transport assigns the frame ID. The
   * future completes on a thread that must not be blocked.
   *
   * <p>The future fails with a {@link PeerConnectionException} if no response arrives, and with a
   * RequestException if the peer returns an error. It fails with OVERLOADED, without sending the
   * request, if too many requests to the peer are in flight.
   */
  default CompletableFuture<PeerFrame> request(String peer, PeerFrame request, Deadline deadline) {
    return request(peer, request, deadline, deadline);
  }

  /**
   * Sends a request, and waits until {@code deadline} for the response. The request fails earlier
   * if it has not been sent by {@code sendBy}.
   */
  CompletableFuture<PeerFrame> request(
      String peer, PeerFrame request, Deadline sendBy, Deadline deadline);

  /**
   * Sends a one-way frame on a best-effort basis. The frame is dropped if the connection is not
   * open and ready, so callers must resend it if it matters.
   */
  void sendNotification(String peer, PeerFrame notification);

  /**
   * Returns whether the last connection attempt to the peer succeeded and that connection is still
   * open.
   */
  default boolean isUp(String peer) {
    return true;
  }

  /**
   * Returns whether the connection to the peer was closed, reset or refused, and has not been
   * reestablished since. Returns false for a peer that accepts connections but does not respond.
   */
  default boolean isBroken(String peer) {
    return false;
  }
}
