package io.quorate.server.api;

import java.time.Duration;

/**
 * The context of a request: its deadline and its caller.
 *
 * @param memory grows as the request allocates; the endpoint closes it once the reply is sent
 */
public record Call(Deadline deadline, Caller caller, RequestMemory.Reservation memory) {
  /** Creates a call without a memory limit. */
  public Call(Deadline deadline, Caller caller) {
    this(deadline, caller, RequestMemory.unlimited());
  }

  /** This node's own. */
  public static Call own(Duration limit) {
    return new Call(Deadline.after(limit), Caller.SELF);
  }

  /** Returns the same call with another deadline. */
  public Call withDeadline(Deadline other) {
    return new Call(other, caller, memory);
  }
}
