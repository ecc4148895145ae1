package io.quorate.chaos.cluster;

import io.quorate.chaos.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/**
 * Detects resources that a node still holds after its clients have become idle: threads, and views
 * (read snapshots of the node's data, which keep overwritten values on disk).
 *
 * @param pinned the number of views that open scans hold
 */
record ResourceLeakCheck(double views, double pinned, double threads) {
  /**
   * The highest thread count that is not reported as a leak. An idle node has 90 to 130 threads,
   * depending on which thread pools it has used. Each leaked thread pool adds about ten threads.
   */
  private static final int MAX_THREADS = 200;

  /**
   * How long to wait for a node to release its threads and read snapshots. This must exceed the 10
   * s for which an abandoned scan keeps its snapshot, as configured in {@link ClusterBuilder}.
   */
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(60);

  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Blocks until none of the given nodes has leaked resources.
   *
   * @param ownProcesses whether each node has its own process, so that its threads can be counted
   * @throws AssertionError if resources remain after the timeout; the message lists them
   */
  static void awaitNone(ClusterSecurity security, List<ClusterNode> nodes, boolean ownProcesses) {
    try (var http = security.newHttpClient()) {
      for (var node : nodes) {
        awaitNone(
            node.name(),
            () -> scrape(http, security.uri(node, "/metrics")),
            RELEASE_TIMEOUT,
            ownProcesses);
      }
    }
  }

  /**
   * Blocks until the given node's metrics, which {@code metrics} supplies in the Prometheus text
   * format, show no leaked threads or read snapshots.
   */
  static void awaitNone(String node, Await.Probe<String> metrics, Duration timeout) {
    awaitNone(node, metrics, timeout, true);
  }

  private static void awaitNone(
      String node, Await.Probe<String> metrics, Duration timeout, boolean countThreads) {
    Await.withBackoff(
        node + " holds no views (read snapshots) and has at most " + MAX_THREADS + " threads",
        timeout,
        () -> parse(metrics.call()).isClean(countThreads),
        () -> describe(metrics));
  }

  private boolean isClean(boolean countThreads) {
    return views == 0 && (!countThreads || threads <= MAX_THREADS);
  }

  private static String describe(Await.Probe<String> metrics) {
    try {
      var leaks = parse(metrics.call());
      return "views %.0f, of which pinned by scans %.0f; threads %.0f"
          .formatted(leaks.views, leaks.pinned, leaks.threads);
    } catch (Exception e) {
      return e.toString();
    }
  }

  private static String scrape(HttpClient http, URI uri) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(uri).timeout(SCRAPE_TIMEOUT).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  private static ResourceLeakCheck parse(String metrics) {
    return new ResourceLeakCheck(
        value(metrics, "quorate_state_views"),
        value(metrics, "quorate_cursors_open"),
        value(metrics, "jvm_threads_live_threads"));
  }

  private static double value(String metrics, String name) {
    return metrics
        .lines()
        .filter(line -> line.startsWith(name + "{"))
        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
        .mapToDouble(Double::parseDouble)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no metric " + name));
  }
}
