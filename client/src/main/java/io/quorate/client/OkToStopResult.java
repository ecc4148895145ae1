package io.quorate.client;

import java.util.List;

/**
 * Reports whether a node can be stopped safely. Immutable.
 *
 * @param ok whether the node can be stopped now
 * @param reason a human-readable explanation of the verdict
 * @param consequences descriptions of what would be lost or become unavailable
 * @param failureToleranceAfter the number of additional voters that may fail once the node is
 *     stopped
 */
public record OkToStopResult(
    boolean ok, String reason, List<String> consequences, int failureToleranceAfter) {
  /** Creates a result, copying the list of consequences. */
  public OkToStopResult {
    consequences = List.copyOf(consequences);
  }
}
