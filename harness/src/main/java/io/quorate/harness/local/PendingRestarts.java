package io.quorate.harness.local;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The local nodes that must be restarted, and the keys of the settings that this would apply. */
public record PendingRestarts(List<String> nodes, List<String> settings) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Asks the given nodes, once they have reread their files. Omits those that do not respond. */
  public static PendingRestarts of(ClusterFile cluster, List<LocalNode> running)
      throws InterruptedException {
    var http = new NodeHttpClient(cluster);
    long nowMs = System.currentTimeMillis();
    var nodes = new ArrayList<String>();
    var settings = new TreeSet<String>();
    for (var node : running) {
      long deadline = System.nanoTime() + TIMEOUT.toNanos();
      var status = settingsStatus(http, node);
      while (status.get("checked_ms") instanceof Number checkedMs
          && checkedMs.longValue() <= nowMs
          && System.nanoTime() - deadline < 0) {
        Thread.sleep(100);
        status = settingsStatus(http, node);
      }
      if (status.get("pending_restart") instanceof List<?> keys && !keys.isEmpty()) {
        nodes.add(node.name());
        keys.forEach(key -> settings.add(String.valueOf(key)));
      }
    }
    return new PendingRestarts(nodes, List.copyOf(settings));
  }

  private static Map<?, ?> settingsStatus(NodeHttpClient http, LocalNode node) {
    try {
      Map<?, ?> status = http.get(node, "/status");
      if (status.get("mirror") instanceof Map<?, ?> mirror) status = mirror;
      return status.get("settings") instanceof Map<?, ?> settings ? settings : Map.of();
    } catch (IOException e) {
      return Map.of();
    }
  }
}
