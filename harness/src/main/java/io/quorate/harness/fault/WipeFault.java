package io.quorate.harness.fault;

import io.quorate.harness.local.LocalCluster;
import java.io.IOException;

/**
 * Simulates a disk replacement by killing a node and emptying its data directory. Reverting the
 * fault restarts the node, which joins as a new peer and copies all data from the other members.
 */
public record WipeFault(String node, LocalCluster cluster) implements Fault {
  @Override
  public void inject() throws IOException, InterruptedException {
    var local = cluster.node(node);
    cluster.kill(local);
    cluster.wipeData(node);
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    cluster.startAndAwait(cluster.node(node), KillFault.START_TIMEOUT);
  }
}
