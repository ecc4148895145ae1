package io.quorate.harness.fault;

import io.quorate.client.Replication;
import java.time.Duration;
import java.util.Optional;

/**
 * Promotes a replica while the primary is still running, as for planned maintenance.
 *
 * @param node the name of the current primary
 * @param replica the name of the replica to promote
 */
public record SwitchoverFault(
    String node, String replica, Optional<String> unsupportedReason, Replication replication)
    implements Fault {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Override
  public boolean stopsNode() {
    return false;
  }

  @Override
  public void inject() {
    var _ = replication.withTimeout(TIMEOUT).promote(replica);
  }
}
