package io.quorate.harness.fault;

import io.quorate.client.Admin;
import java.time.Duration;

/**
 * Makes the leader transfer leadership to the target voter or, if the target is empty, to the best
 * candidate.
 */
public record LeaderTransfer(String node, String target, Admin admin) implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Returns a transfer in which the leader chooses the best candidate. */
  public static LeaderTransfer toBestCandidate(String leader, Admin admin) {
    return new LeaderTransfer(leader, "", admin);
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
