package io.quorate.client.internal;

import io.quorate.retry.SendWindow;
import org.jspecify.annotations.Nullable;

/**
 * A single attempt to send a {@link Call} over a {@link Connection}. Confined to the event loop.
 */
final class CallAttempt {
  private static final long NOT_SENT = 0;

  final Call call;
  final Connection connection;
  final long startNanos;

  /**
   * The {@link System#nanoTime} after which the client considers the response overdue and may also
   * try another node. Each time this deadline passes without a response, the client sets a later
   * one.
   */
  long overdueAtNanos;

  /** Whether the call has completed, so that this attempt's response is no longer needed. */
  boolean abandoned;

  /** The {@link System#nanoTime} at which the attempt started or was last found to be overdue. */
  long checkedNanos;

  /** The write's part of its connection's send window, or null if it has none. */
  SendWindow.@Nullable Permit permit;

  /** The request ID on the gRPC stream, assigned when the attempt is sent. */
  private long id = NOT_SENT;

  private long sentNanos;

  CallAttempt(Call call, Connection connection, long startNanos, long timeoutNanos) {
    this.call = call;
    this.connection = connection;
    this.startNanos = startNanos;
    this.checkedNanos = startNanos;
    this.overdueAtNanos = startNanos + timeoutNanos;
  }

  void markSent(long requestId, long now) {
    id = requestId;
    sentNanos = now;
  }

  /** Returns whether the request was passed to gRPC, after which the node may have received it. */
  boolean isSent() {
    return id != NOT_SENT;
  }

  long id() {
    return id;
  }

  long sentNanos() {
    return sentNanos;
  }
}
