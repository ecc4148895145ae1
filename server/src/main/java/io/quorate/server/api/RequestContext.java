package io.quorate.server.api;

import java.time.Duration;

/**
 * The context of a request: its deadline, its caller and its memory reservation.
 *
 * @param memory tracks the memory that the request uses; the gRPC or HTTP server releases the
 *     reservation once the reply is sent
 */
public record RequestContext(
    Deadline deadline, Caller caller, RequestMemoryLimiter.Reservation memory) {
  /** Creates a context for a request whose memory use is not limited. */
  public RequestContext(Deadline deadline, Caller caller) {
    this(deadline, caller, RequestMemoryLimiter.unlimited());
  }

  /** Returns a context for a request that this node makes itself. */
  public static RequestContext internal(Duration timeout) {
    return new RequestContext(Deadline.after(timeout), Caller.SELF);
  }

  /** Returns a copy of this context with a different deadline. */
  public RequestContext withDeadline(Deadline other) {
    return new RequestContext(other, caller, memory);
  }
}
