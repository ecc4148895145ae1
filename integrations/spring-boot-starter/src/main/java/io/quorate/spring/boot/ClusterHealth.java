package io.quorate.spring.boot;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Topology;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** The result of a health check, independent of the Spring Boot version. */
record ClusterHealth(String status, Map<String, Object> details) {
  /** Reports UP if the leader serves a linearizable read. The read needs no permission. */
  static ClusterHealth check(QuorateClient client, Duration timeout) {
    try {
      client.awaitReady(timeout);
    } catch (QuorateException e) {
      return new ClusterHealth("DOWN", Map.of("error", e.code() + ": " + e.getMessage()));
    }
    Topology topology = client.topology();
    var details = new LinkedHashMap<String, Object>();
    topology.leader().ifPresent(leader -> details.put("leader", leader));
    details.put("nodes", topology.nodes().stream().map(Topology.Node::name).toList());
    return new ClusterHealth("UP", details);
  }
}
