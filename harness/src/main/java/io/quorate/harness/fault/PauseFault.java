package io.quorate.harness.fault;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Pauses a node with SIGSTOP. Its connections stay open, but it does not respond. */
public final class PauseFault implements Fault {
  private final String node;
  private final LocalCluster cluster;
  private @Nullable FaultRevertWatchdog watchdog;

  public PauseFault(String node, LocalCluster cluster) {
    this.node = node;
    this.cluster = cluster;
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public void prepare() throws IOException {
    watchdog =
        FaultRevertWatchdog.start(
            "kill -CONT " + cluster.process(cluster.node(node)).pid(), maxDuration());
  }

  @Override
  public void inject() throws IOException, InterruptedException {
    cluster.process(cluster.node(node)).pause();
  }

  @Override
  public void undo() throws IOException, InterruptedException {
    NodeProcess.find(cluster.node(node)).ifPresent(NodeProcess::resume);
    if (watchdog != null) watchdog.release();
  }
}
