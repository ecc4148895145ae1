package io.quorate.server.api;

import java.time.Duration;

/**
 * The context of a request: its deadline, its caller and its memory reservation.
 *
 * @param memory tracks the memory that the request uses; the gRPC or HTTP server releases the
 *     reservation once the reply is sent
 * @param linger how long the leader may delay the request's writes, so that they share a log entry
 *     with the next write. It does not change the order of writes, and is not forwarded
 */
public record RequestContext(
    Deadline deadline, Caller caller, RequestMemoryLimiter.Reservation memory, Duration linger) {
  /** Creates a context for a request whose writes are not delayed. */
  public RequestContext(Deadline deadline, Caller caller, RequestMemoryLimiter.Reservation memory) {
    this(deadline, caller, memory, Duration.ZERO);
  }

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
    return new RequestContext(other, caller, memory, linger);
  }

  /** Returns a copy of this context with a different caller. */
  public RequestContext withCaller(Caller other) {
    return new RequestContext(deadline, other, memory, linger);
  }

  /** Returns a copy of this context with a different linger time. */
  public RequestContext withLinger(Duration other) {
    return new RequestContext(deadline, caller, memory, other);
  }
}
