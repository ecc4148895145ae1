package io.quorate.harness.fault;

import io.quorate.harness.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Stops a node gracefully with SIGTERM, as for an upgrade. Reverting the fault restarts the node.
 */
public record GracefulStopFault(String node, LocalCluster cluster) implements Fault {
  private static final Duration GRACE = Duration.ofSeconds(30);

  @Override
  public void inject() throws IOException, InterruptedException {
    var _ = cluster.stop(List.of(cluster.node(node)), GRACE);
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    cluster.startAndAwait(cluster.node(node), KillFault.START_TIMEOUT);
  }
}
