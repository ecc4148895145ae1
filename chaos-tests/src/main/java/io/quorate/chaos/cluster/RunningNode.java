package io.quorate.chaos.cluster;

import io.quorate.harness.local.NodeProcess;
import java.time.Duration;
import java.util.OptionalInt;

/** One run of a node, in its own process or in this JVM. */
interface RunningNode {
  Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** Returns the exit status, or empty while the node runs. */
  OptionalInt exitCode();

  /** Stops the node without a clean shutdown, and blocks until it has stopped. */
  void kill();

  /** Shuts the node down, and blocks until it has stopped. */
  void terminate();

  /** A node in its own process. */
  record Separate(NodeProcess process) implements RunningNode {
    @Override
    public OptionalInt exitCode() {
      return process.exitCode();
    }

    @Override
    public void kill() {
      process.kill();
    }

    @Override
    public void terminate() {
      process.terminate();
      process.awaitExit(STOP_TIMEOUT);
    }
  }
}
