package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.text.DurationFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** Waits until every member of a local cluster accepts writes and every mirror serves reads. */
final class ClusterReadinessWaiter {
  private static final long POLL_INTERVAL_MS = 50;

  private final LocalCluster cluster;
  private final NodeHttpClient http;
  private final Duration timeout;
  private String lastProblem = "no node has responded yet";

  ClusterReadinessWaiter(LocalCluster cluster, Duration timeout) {
    this.cluster = cluster;
    this.http = new NodeHttpClient(cluster.file());
    this.timeout = timeout;
  }

  /**
   * Waits until the given nodes are ready, and then returns empty. If a node's process exits in the
   * meantime, returns a failure that identifies the node.
   */
  Optional<NodeStartFailure> await(List<LocalNode> nodes) throws InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    for (var node : nodes) {
      while (!isReady(node)) {
        var dead = firstExited(nodes);
        if (dead.isPresent()) return dead;
        if (System.nanoTime() >= deadline) throw timeoutFailure();
        Thread.sleep(POLL_INTERVAL_MS);
      }
    }
    return firstExited(nodes);
  }

  private Optional<NodeStartFailure> firstExited(List<LocalNode> nodes) {
    return cluster.stoppedNodes().stream()
        .filter(nodes::contains)
        .findFirst()
        .map(NodeStartFailure::new);
  }

  private boolean isReady(LocalNode node) {
    try {
      var response = http.get(node, node.mirror() ? "/readyz" : "/writable");
      if (Boolean.TRUE.equals(response.get(node.mirror() ? "ready" : "writable"))) return true;
      var problem = node.mirror() ? " does not serve reads: " : " does not accept writes: ";
      lastProblem = node.name() + problem + response.get("reason");
    } catch (SSLException e) {
      lastProblem = "the TLS handshake with " + node.name() + " failed: " + e.getMessage();
    } catch (IOException e) {
      lastProblem = node.name() + " is not responding yet";
    }
    return false;
  }

  private HarnessException timeoutFailure() {
    return new HarnessException(
        HarnessException.Kind.NOT_READY,
        "the cluster is not ready after %s: %s. The nodes are still running; see their logs in %s"
            .formatted(DurationFormat.of(timeout), lastProblem, cluster.file().directory()));
  }
}
