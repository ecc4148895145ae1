package io.quorate.harness.fault;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.Directories;
import java.io.IOException;

/**
 * The node's process is killed and its data directory emptied: a disk that was replaced. Undone by
 * starting it: it joins as a new peer and gets everything from the others.
 */
public record Wipe(String node, LocalCluster cluster) implements Fault {
  @Override
  public void strike() throws IOException, InterruptedException {
    var local = cluster.node(node);
    cluster.kill(local, cluster.process(local));
    Directories.empty(local.data());
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    cluster.startAndAwait(cluster.node(node), Kill.START);
  }
}
