package io.quorate.e2e.monitoring;

import static io.quorate.e2e.monitoring.PrometheusServer.DEPLOY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.SearchOptions;
import io.quorate.harness.os.Shell;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the metrics, the alert rules and the dashboard's queries with a real Prometheus. */
class PrometheusIT {
  private static final String USER = "prometheus";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration RECALL_TIMEOUT = Duration.ofMinutes(3);
  private static final String DEGRADED = "degraded";
  private static final int DOCUMENTS = 2_000;
  private static final int DIMENSION = 64;
  private static final int K = 10;

  @BeforeAll
  static void requirePrometheus() {
    Privileged.require(
        "monitoring",
        Shell.tool("prometheus").isPresent() && Shell.tool("promtool").isPresent()
            ? Optional.empty()
            : Optional.of("Prometheus is not installed"));
  }

  @Test
  void rulesPassTheirTests() {
    Path directory = DEPLOY.resolve("prometheus");
    Shell.run("promtool", "check", "rules", "--lint-fatal", directory + "/quorate.rules.yaml");
    Shell.run("promtool", "test", "rules", directory + "/quorate.rules.test.yaml");
  }

  @Test
  void monitorsATlsClusterUntilAllNodesAreDead(@TempDir Path backups) throws Exception {
    // Do not use ClusterBuilder.run, whose final checks need running nodes.
    var cluster =
        Cluster.named("prometheus")
            .inProcess()
            .tls()
            .mirror("m1", "n1")
            .set("backup.repository", backups.toString())
            .set("backup.archive", "true")
            .start();
    createUser(cluster);
    try (var prometheus = new PrometheusServer(cluster)) {
      cluster.start("m1");
      checkRecall(cluster, prometheus);
      checkMetrics(cluster);
      checkCounts(cluster, prometheus);
      checkDashboard(cluster, prometheus);
      cluster.client().collection(DEGRADED).drop();
      checkAlerts(cluster, prometheus);
    } catch (Exception | Error e) {
      ClusterBuilder.fail(cluster, e);
      throw e;
    }
    ClusterBuilder.discard(cluster);
  }

  /** Creates the user and the certificate that deploy/README.md describes. */
  private static void createUser(Cluster cluster) throws Exception {
    var auth = cluster.client().admin().auth();
    auth.createRole("monitoring", List.of(Grant.cluster(Permission.READ)));
    auth.createUser(USER, List.of("monitoring"));
    var files = cluster.security().certificates();
    files.write(USER, files.authority().issueClient(USER, Instant.now().plusSeconds(3_600)));
  }

  /** Degrades an index with too few candidates, and compares the metric with the true recall. */
  private static void checkRecall(Cluster cluster, PrometheusServer prometheus) throws Exception {
    var random = new Random(1);
    var collection = cluster.client().collection(DEGRADED).withTimeout(Cluster.TIMEOUT);
    collection.create(
        CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN).withCandidates(K));
    for (var from = 0; from < DOCUMENTS; from += 1_000) {
      collection.insert(
          IntStream.range(from, from + 1_000)
              .mapToObj(i -> Document.of("d" + i, gaussian(random), Map.of()))
              .toList());
    }
    poll(
        "the index is complete",
        RECALL_TIMEOUT,
        () ->
            collection.describe().orElseThrow().indexing().stream()
                .anyMatch(index -> index.documents() == DOCUMENTS),
        () -> collection.describe().toString());

    var truth = new DoubleSummaryStatistics();
    String metric = "(quorate_search_recall and quorate_search_recall_samples >= 100)";
    poll(
        "the metric is within 0.05 of the true recall",
        RECALL_TIMEOUT,
        () -> {
          for (var i = 0; i < 5; i++) {
            truth.accept(recall(collection, gaussian(random)));
          }
          return !prometheus
              .query("abs(%s - %s) < 0.05".formatted(metric, truth.getAverage()))
              .isEmpty();
        },
        () -> truth + " differs from " + collection.describe());
    TestLog.line("true recall: %s; measured: %s", truth, prometheus.query(metric));
    awaitAlert(prometheus, "QuorateSearchRecallLow", "collection", DEGRADED);
  }

  private static double recall(DocumentCollection collection, float[] query) {
    var options = SearchOptions.nearest(K).withIdsOnly();
    double lowest = collection.search(query, options.withExactSearch()).hits().getLast().score();
    var hits = collection.search(query, options).hits();
    return hits.stream().filter(hit -> hit.score() >= lowest).count() / (double) K;
  }

  private static float[] gaussian(Random random) {
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) {
      vector[i] = (float) random.nextGaussian();
    }
    return vector;
  }

  private static void checkMetrics(Cluster cluster) throws Exception {
    try (var http = cluster.security().newHttpClient()) {
      for (var node :
          List.of(cluster.leader(), cluster.followers().getFirst(), cluster.node("m1"))) {
        var request = HttpRequest.newBuilder(cluster.security().uri(node, "/metrics")).build();
        String metrics = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
        TestLog.line(
            "%s exports %d series",
            node, metrics.lines().filter(it -> !it.startsWith("#")).count());
        // Scripts that were written for other stores depend on the unit of this one name.
        Shell.runWithInput(
            metrics.replace("quorate_replication_lag_ms", "quorate_replication_lag_exempt"),
            "promtool",
            "check",
            "metrics");
      }
    }
  }

  private static void checkCounts(Cluster cluster, PrometheusServer prometheus) {
    cluster.client().kv().put("key", "value");
    var leases = cluster.client().leases();
    var _ = leases.grant(Duration.ofMinutes(5));
    var _ = leases.grant(Duration.ofMinutes(10));
    for (String condition :
        List.of(
            "count(quorate_leases == 2) == 4",
            "count(quorate_sessions > 0) == 4",
            "count(quorate_keys > 0) == 4",
            "count(quorate_raft_has_leader == 1) == 3",
            "max(quorate_failure_tolerance) == 1")) {
      poll(condition, TIMEOUT, () -> !prometheus.query(condition).isEmpty(), prometheus::describe);
    }
  }

  private static void checkDashboard(Cluster cluster, PrometheusServer prometheus)
      throws Exception {
    var dashboard = new ObjectMapper().readTree(DEPLOY.resolve("grafana/quorate.json").toFile());
    var queries = new ArrayList<>(dashboard.findValuesAsText("expr"));
    assertFalse(queries.isEmpty());
    assertEquals(
        "label_values(quorate_build_info, cluster)",
        dashboard.at("/templating/list/1/query").asText());
    assertEquals(Set.of("quorate"), prometheus.labelValues("quorate_build_info", "cluster"));
    poll(
        "every query of the dashboard returns a number",
        TIMEOUT,
        () -> {
          sendRequests(cluster);
          for (String query : List.copyOf(queries)) {
            if (prometheus
                .query(query.replace("$cluster", "quorate").replace("$__rate_interval", "1m"))
                .stream()
                .anyMatch(series -> series.at("/value/1").asText().matches("\\d.*"))) {
              queries.remove(query);
            }
          }
          return queries.isEmpty();
        },
        queries::toString);
  }

  /** Sends a write, a read and a request that fails. */
  private static void sendRequests(Cluster cluster) {
    var kv = cluster.client().kv();
    kv.put("key", "value");
    var _ = kv.get("key");
    assertThrows(
        StatusRuntimeException.class, () -> cluster.node(1).direct().put("", "no key", TIMEOUT));
  }

  private static void checkAlerts(Cluster cluster, PrometheusServer prometheus) throws Exception {
    // The free disk space depends on the machine.
    awaitAlerts(prometheus, "alertname!=\"QuorateDiskSpaceLow\"", "alertname");

    // Kill two leaders in turn, so that the survivor is a follower, whose data then grows stale.
    ClusterNode first = cluster.leader();
    first.kill();
    cluster.awaitOtherLeader(first);
    awaitAlert(prometheus, "QuorateNodeDown", "instance", first.http());
    awaitAlert(prometheus, "QuorateReplicaDisconnected", "peer", first.name());
    awaitAlert(prometheus, "QuorateNoFailureTolerance", "cluster", "quorate");
    assertFalse(prometheus.query("quorate_raft_leader_changes_total > 0").isEmpty());

    ClusterNode second = cluster.leader();
    second.kill();
    ClusterNode survivor =
        cluster.nodes().stream().filter(ClusterNode::isUp).findAny().orElseThrow();
    awaitAlert(prometheus, "QuorateNodeDown", "instance", first.http(), second.http());
    awaitAlert(prometheus, "QuorateNoLeader", "cluster", "quorate");
    awaitAlert(prometheus, "QuorateNotWritable", "cluster", "quorate");
    for (String label : List.of("peer", "node")) {
      awaitAlerts(
          prometheus,
          "alertname!=\"QuorateDiskSpaceLow\", %s=\"%s\"".formatted(label, survivor.name()),
          "alertname");
    }
    poll(
        "the survivor reports how stale it may be",
        TIMEOUT,
        () -> !prometheus.query("quorate_replication_lag_seconds > 1").isEmpty(),
        prometheus::describe);
    awaitAlert(prometheus, "QuorateAllNodesDown", "cluster");

    // The mirror keeps running, and must not hide the loss of the members.
    survivor.kill();
    awaitAlert(prometheus, "QuorateAllNodesDown", "cluster", "quorate");
    awaitAlert(
        prometheus, "QuorateNodeDown", "instance", first.http(), second.http(), survivor.http());
  }

  private static void awaitAlert(
      PrometheusServer prometheus, String alert, String label, String... values) {
    awaitAlerts(prometheus, "alertname=\"" + alert + "\"", label, values);
  }

  /** Waits until a label of the firing alerts that match a selector has exactly these values. */
  private static void awaitAlerts(
      PrometheusServer prometheus, String selector, String label, String... values) {
    String firing = "ALERTS{alertstate=\"firing\", " + selector + "}";
    poll(
        "%s has %s in %s".formatted(firing, label, List.of(values)),
        TIMEOUT,
        () -> prometheus.labelValues(firing, label).equals(Set.of(values)),
        prometheus::describe);
  }

  /** Like {@link Await#until}, but polls less often, because Prometheus scrapes once a second. */
  private static void poll(
      String description,
      Duration timeout,
      Await.Probe<Boolean> condition,
      Supplier<String> state) {
    Await.until(
        description,
        timeout,
        () -> {
          Thread.sleep(200);
          return condition.call();
        },
        state);
  }
}
