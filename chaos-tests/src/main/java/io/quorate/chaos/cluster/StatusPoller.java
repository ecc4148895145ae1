package io.quorate.chaos.cluster;

import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Queries the local status of the given nodes concurrently. A query is expensive, because it opens
 * a new connection. Thread-safe.
 */
final class StatusPoller {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);

  private final Supplier<QuorateClient> client;
  private final List<ClusterNode> nodes;

  StatusPoller(Supplier<QuorateClient> client, List<ClusterNode> nodes) {
    this.client = client;
    this.nodes = nodes;
  }

  /** Returns the status of each node that responds within a second, in node order. */
  Map<ClusterNode, NodeStatus> poll() {
    return query().responses();
  }

  String describe() {
    var result = query();
    return nodes.stream().map(node -> describe(node, result)).collect(Collectors.joining("; "));
  }

  private record PollResult(
      Map<ClusterNode, NodeStatus> responses, Map<ClusterNode, String> failures) {}

  private PollResult query() {
    var responses = new ConcurrentHashMap<ClusterNode, NodeStatus>();
    var failures = new ConcurrentHashMap<ClusterNode, String>();
    var threads =
        nodes.stream()
            .filter(ClusterNode::isUp)
            .map(node -> Thread.startVirtualThread(() -> query(node, responses, failures)))
            .toList();
    for (var thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while querying node status", e);
      }
    }
    var ordered = new LinkedHashMap<ClusterNode, NodeStatus>();
    for (var node : nodes) {
      var status = responses.get(node);
      if (status != null) {
        ordered.put(node, status);
      }
    }
    return new PollResult(ordered, failures);
  }

  private void query(
      ClusterNode node, Map<ClusterNode, NodeStatus> responses, Map<ClusterNode, String> failures) {
    try {
      responses.put(
          node, client.get().admin().withTimeout(QUERY_TIMEOUT).localStatus(node.address()));
    } catch (QuorateException e) {
      failures.put(node, e.code() + " " + e.getMessage());
    }
  }

  private static String describe(ClusterNode node, PollResult result) {
    var status = result.responses().get(node);
    if (status == null) {
      return node.name()
          + " "
          + node.processState()
          + ", "
          + result.failures().getOrDefault(node, "not queried");
    }
    return "%s %s %s term %d leader %s ready %s applied %d commit %d durable %d log from %d digest %s %s"
        .formatted(
            node.name(),
            status.role(),
            status.state(),
            status.raft().term(),
            status.raft().leader().orElse("none"),
            status.raft().leaderReady(),
            status.raft().appliedIndex(),
            status.raft().commitIndex(),
            status.storage().durableIndex(),
            status.raft().logStartIndex(),
            status
                .storage()
                .digest()
                .map(digest -> digest.root() + "@" + digest.index())
                .orElse("none"),
            status.reason().orElse(""));
  }
}
