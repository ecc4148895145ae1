package io.quorate.harness.fault;

import io.quorate.client.Admin;
import java.time.Duration;

/**
 * A fault that makes the leader transfer leadership to the voter named {@code target}. If {@code
 * target} is an empty string, the leader chooses the best candidate.
 */
public record LeaderTransferFault(String node, String target, Admin admin) implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Returns a transfer in which the leader chooses the best candidate. */
  public static LeaderTransferFault toBestCandidate(String leader, Admin admin) {
    return new LeaderTransferFault(leader, "", admin);
  }

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void inject() {
    var client = admin.withTimeout(TIMEOUT);
    var _ = target.isEmpty() ? client.stepDown() : client.transferLeadership(target, TIMEOUT);
  }
}
