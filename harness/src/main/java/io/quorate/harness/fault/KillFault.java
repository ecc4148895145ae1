package io.quorate.harness.fault;

import io.quorate.harness.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;

/** Kills a node with SIGKILL. Reverting the fault restarts the node. */
public record KillFault(String node, LocalCluster cluster) implements Fault {
  /** How long a node may take to start, allowing for a slow machine. */
  static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  @Override
  public void inject() throws IOException, InterruptedException {
    cluster.kill(cluster.node(node));
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    cluster.startAndAwait(cluster.node(node), START_TIMEOUT);
  }
}
