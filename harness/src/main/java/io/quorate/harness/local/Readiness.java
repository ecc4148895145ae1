package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.text.DurationFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Waits until a write could be committed through each node of a local cluster. */
final class Readiness {
  private static final long PAUSE_MS = 50;

  private final LocalCluster cluster;
  private final Duration timeout;
  private String lastSeen = "no node answers yet";

  Readiness(LocalCluster cluster, Duration timeout) {
    this.cluster = cluster;
    this.timeout = timeout;
  }

  /**
   * Answers the node that has ended meanwhile, if one has; then there is no point in waiting on.
   */
  Optional<DeadNode> await() throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    for (var node : cluster.file().nodes()) {
      while (!takesWrites(node)) {
        var dead = cluster.down().stream().findFirst();
        if (dead.isPresent()) return dead.map(DeadNode::new);
        if (System.nanoTime() >= deadline) throw late();
        Thread.sleep(PAUSE_MS);
      }
    }
    return cluster.down().stream().findFirst().map(DeadNode::new);
  }

  private boolean takesWrites(LocalNode node) {
    try {
      var answer = NodeHttp.get(node, "/writable");
      if (Boolean.TRUE.equals(answer.get("writable"))) return true;
      lastSeen = node.name() + " takes no writes: " + answer.get("reason");
    } catch (IOException e) {
      lastSeen = node.name() + " does not answer yet";
    }
    return false;
  }

  private HarnessException late() {
    return new HarnessException(
        HarnessException.Kind.NOT_READY,
        "the cluster is not complete after %s: %s. Its processes go on; their logs are in %s"
            .formatted(DurationFormat.of(timeout), lastSeen, cluster.file().folder()));
  }
}
