package io.quorate.harness.fault;

import io.quorate.client.Admin;
import java.time.Duration;

/**
 * Drains a node as for maintenance. The node transfers leadership and cannot become leader until
 * the fault is reverted.
 */
public record DrainFault(String node, Admin admin) implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void inject() {
    var _ = admin.withTimeout(TIMEOUT).drainNode(node);
  }

  @Override
  public void undo() {
    var _ = admin.withTimeout(TIMEOUT).undrainNode(node);
  }
}
