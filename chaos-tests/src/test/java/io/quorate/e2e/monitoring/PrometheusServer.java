package io.quorate.e2e.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * A Prometheus process that uses the configuration and the alert rules in deploy/prometheus. Only
 * the addresses, the file names, the intervals and the alerts' delays are changed.
 */
final class PrometheusServer implements AutoCloseable {
  static final Path DEPLOY = Path.of("..", "deploy").toAbsolutePath().normalize();

  private final String address = "127.0.0.1:" + PortAllocator.block();
  private final HttpClient http = HttpClient.newHttpClient();
  private final NodeProcess process;

  /** Starts to scrape a TLS cluster and its mirrors, without waiting for the first scrape. */
  PrometheusServer(Cluster cluster) throws IOException {
    Path directory = Files.createDirectories(cluster.directory().resolve("prometheus"));
    Files.writeString(
        directory.resolve("quorate.rules.yaml"),
        Files.readString(DEPLOY.resolve("prometheus/quorate.rules.yaml"))
            .replaceAll("(?m)^( +for:) \\w+$", "$1 1s"));
    String config =
        Files.readString(DEPLOY.resolve("prometheus/prometheus.yml"))
            .replace("15s", "1s")
            .replace("/etc/prometheus/quorate", cluster.security().certificates().path().toString())
            .replaceAll("\\{cluster: .*}", "{cluster: quorate}");
    String mirrorJob =
        config
            .substring(config.indexOf("  - job_name"))
            .replace("job_name: quorate", "job_name: quorate-mirrors");
    Path file =
        Files.writeString(
            directory.resolve("prometheus.yml"),
            withTargets(config, cluster.nodes()) + withTargets(mirrorJob, cluster.mirrors()));
    process =
        new CliRunner(directory)
            .runInShell(
                "prometheus --config.file=%s --storage.tsdb.path=%s --web.listen-address=%s"
                    .formatted(file, directory.resolve("data"), address),
                directory.resolve("log"));
  }

  private static String withTargets(String config, List<ClusterNode> nodes) {
    return config.replaceAll(
        "targets: .*",
        nodes.stream().map(ClusterNode::http).collect(joining("\", \"", "targets: [\"", "\"]")));
  }

  /** Evaluates a PromQL expression now, and returns the series of the result. */
  List<JsonNode> query(String expression) throws IOException, InterruptedException {
    var uri =
        URI.create(
            "http://" + address + "/api/v1/query?query=" + URLEncoder.encode(expression, UTF_8));
    var response =
        http.send(
            HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(10)).build(),
            HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), () -> expression + ": " + response.body());
    return new ObjectMapper().readTree(response.body()).at("/data/result").valueStream().toList();
  }

  /** Returns the values that a label has in the result of a PromQL expression. */
  Set<String> labelValues(String expression, String label)
      throws IOException, InterruptedException {
    return query(expression).stream()
        .map(series -> series.path("metric").path(label).asText())
        .collect(toSet());
  }

  /** Describes the targets and the alerts, for the message of a failed test. */
  String describe() {
    try {
      return query("{__name__=~\"up|ALERTS\"}").toString();
    } catch (IOException | InterruptedException e) {
      return "Prometheus does not respond: " + e;
    }
  }

  @Override
  public void close() {
    process.close();
    http.close();
  }
}
