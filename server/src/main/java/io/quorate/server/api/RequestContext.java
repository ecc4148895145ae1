package io.quorate.server.api;

import java.time.Duration;

/**
 * The context of a request: its deadline and its caller.
 *
 * @param memory grows as the request allocates; the endpoint closes it once the reply is sent
 */
public record RequestContext(Deadline deadline, Caller caller, RequestMemory.Reservation memory) {
  /** Creates a call without a memory limit. */
  public RequestContext(Deadline deadline, Caller caller) {
    this(deadline, caller, RequestMemory.unlimited());
  }

  /** This node's own. */
  public static RequestContext own(Duration limit) {
    return new RequestContext(Deadline.after(limit), Caller.SELF);
  }

  /** Returns the same call with another deadline. */
  public RequestContext withDeadline(Deadline other) {
    return new RequestContext(other, caller, memory);
  }
}
