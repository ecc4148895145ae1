package io.quorate.server.transport.peer;

import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.server.api.Deadline;
import java.util.concurrent.CompletableFuture;

/** The way to other members: questions with answers, and news without. Any thread; never blocks. */
public interface PeerTransport {
  /**
   * Asks the peer; the frame's id is chosen here. Completes on a thread that must not be blocked.
   * Fails with a {@link PeerConnectionException} when no answer came, and with a RequestException
   * when the peer answered with an error, or OVERLOADED when too much is in flight to it (then it
   * was not sent).
   */
  CompletableFuture<LinkFrame> ask(String peer, LinkFrame question, Deadline deadline);

  /**
   * Sends a frame that has no answer. It is dropped when the link is not open and ready: tell
   * again.
   */
  void tell(String peer, LinkFrame news);

  /** Whether the peer answered when it was last dialled, and its connection has not ended since. */
  default boolean isUp(String peer) {
    return true;
  }

  /**
   * Returns whether the connection to the peer was closed, reset or refused, and no new one has
   * succeeded since. A peer that accepts connections but does not answer is silent, not broken.
   */
  default boolean isBroken(String peer) {
    return false;
  }
}
