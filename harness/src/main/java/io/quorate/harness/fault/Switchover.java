package io.quorate.harness.fault;

import io.quorate.client.Replication;
import java.time.Duration;
import java.util.Optional;

/**
 * A replica becomes the primary while the old one lives, as before maintenance.
 *
 * @param node the primary
 * @param replica that takes over
 */
public record Switchover(
    String node, String replica, Optional<String> refusal, Replication replication)
    implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void strike() {
    var _ = replication.withTimeout(TIMEOUT).promote(replica, false);
  }
}
