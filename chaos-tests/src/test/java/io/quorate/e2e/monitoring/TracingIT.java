package io.quorate.e2e.monitoring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.WriteConcern;
import io.quorate.e2e.monitoring.FakeCollector.ReceivedSpan;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows requests from the Java client through a replica that forwards them to its primary. */
@Timeout(120)
class TracingIT {
  private static final String PROPOSAL =
      "n1 proposal queue, n1 replicate, n1 apply, n1 write concern";
  private static final String FORWARDED_PUT = "n2 put(n2 forward(n1 put(" + PROPOSAL + ")))";
  private static final String GET = "n2 get(n2 read barrier, n2 execute)";

  private static final FakeCollector COLLECTOR = new FakeCollector();
  private static final SdkTracerProvider APPLICATION =
      SdkTracerProvider.builder()
          .addSpanProcessor(
              BatchSpanProcessor.builder(
                      OtlpHttpSpanExporter.builder()
                          .setEndpoint(COLLECTOR.url() + "/v1/traces")
                          .build())
                  .setScheduleDelay(Duration.ofMillis(50))
                  .build())
          .build();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("tracing")
              .inProcess()
              .nodes(2)
              .primary("semi-sync")
              .set("replication.forward_writes", "true")
              .set("tracing.endpoint", COLLECTOR.url()));

  @RegisterExtension final Clusters clusters = new Clusters();

  private final ClusterNode replica = SHARED.get().node("n2");
  private final QuorateClient client =
      replica
          .clientBuilder()
          .discover(false)
          .openTelemetry(new Telemetry(APPLICATION, ContextPropagators.noop()))
          .build();

  private record Telemetry(TracerProvider getTracerProvider, ContextPropagators getPropagators)
      implements OpenTelemetry {}

  @AfterEach
  void closeClient() {
    client.close();
  }

  @AfterAll
  static void stopTracing() {
    APPLICATION.close();
    COLLECTOR.close();
  }

  /** Runs the calls in a span of the application, and returns the ID of the trace. */
  private String inTrace(Runnable calls) {
    Span root = APPLICATION.get("test").spanBuilder("checkout").startSpan();
    try (var _ = root.makeCurrent()) {
      calls.run();
    } finally {
      root.end();
    }
    return root.getSpanContext().getTraceId();
  }

  /** Prints the children of a span in the order in which they started, each with its own. */
  private static String tree(List<ReceivedSpan> trace, String parentId) {
    return trace.stream()
        .filter(span -> span.parentId().equals(parentId))
        .sorted(Comparator.comparingLong(ReceivedSpan::startNanos))
        .map(span -> {
          String children = tree(trace, span.id());
          String self = span.source() + " " + span.name();
          return children.isEmpty() ? self : self + "(" + children + ")";
        })
        .collect(Collectors.joining(", "));
  }

  private void awaitTree(String expected, String traceId, String parentId) {
    await().untilAsserted(() -> assertEquals(expected, tree(COLLECTOR.trace(traceId), parentId)));
  }

  private ReceivedSpan span(String traceId, String source, String name) {
    return COLLECTOR.trace(traceId).stream()
        .filter(span -> span.source().equals(source) && span.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void oneTraceFollowsAWriteToItsApplyAndAReadThroughItsBarrier() throws IOException {
    String trace =
        inTrace(() -> {
          client.kv().withWriteConcern(WriteConcern.ALL).put("private-key", "private-value");
          var _ = client.kv().get("private-key");
          assertThrows(
              PreconditionFailedException.class,
              () ->
                  client
                      .kv()
                      .put("private-key", "private-value", PutOptions.defaults().ifAbsent()));
        });
    String put = "app put(" + FORWARDED_PUT + ")";
    awaitTree("app checkout(" + put + ", app get(" + GET + "), " + put + ")", trace, "");

    assertEquals("quorate", span(trace, "app", "put").attributes().get("db.system.name"));
    assertEquals("applied", span(trace, "app", "put").attributes().get("quorate.outcome"));
    assertEquals(
        "all", span(trace, "n1", "write concern").attributes().get("quorate.write_concern"));
    assertEquals(
        "linearizable", span(trace, "n2", "read barrier").attributes().get("quorate.consistency"));
    long previousEnd = span(trace, "n1", "put").startNanos();
    for (String name : List.of("proposal queue", "replicate", "apply", "write concern")) {
      ReceivedSpan phase = span(trace, "n1", name);
      assertTrue(previousEnd <= phase.startNanos() && phase.startNanos() <= phase.endNanos(), name);
      previousEnd = phase.endNanos();
    }
    assertTrue(previousEnd <= span(trace, "n1", "put").endNanos());

    assertTrue(COLLECTOR.hasReceived("PRECONDITION_FAILED"));
    assertFalse(COLLECTOR.hasReceived("private-"), "a span contains a key or a value");
    assertTrue(logContains("private-value"));
    assertFalse(logContains(trace), "the trace context was written to the log");
  }

  private boolean logContains(String text) throws IOException {
    try (var files = Files.walk(SHARED.get().node("n1").group())) {
      for (Path file : files.filter(f -> f.getFileName().toString().startsWith("log_")).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          return true;
        }
      }
    }
    return false;
  }

  @Test
  void concurrentRequestsKeepTheirOwnTraces() {
    var kv = client.kv().async();
    var calls = new CompletableFuture<?>[100];
    List<String> traces =
        IntStream.range(0, calls.length)
            .mapToObj(i -> inTrace(() -> calls[i] = i < 50 ? kv.put("k" + i, "v") : kv.get("k")))
            .toList();
    CompletableFuture.allOf(calls).join();
    for (int i = 0; i < calls.length; i++) {
      String call = i < 50 ? "app put(" + FORWARDED_PUT + ")" : "app get(" + GET + ")";
      awaitTree("app checkout(" + call + ")", traces.get(i), "");
    }
  }

  @Test
  void httpRequestsFollowTheSamplingDecisionInTheirTraceparent() throws Exception {
    String unsampled = "1".repeat(32);
    String sampled = "2".repeat(32);
    String parent = "3".repeat(16);
    try (var http = HttpClient.newHttpClient()) {
      for (String header :
          List.of(
              "not a trace context",
              "00-" + unsampled + "-" + parent + "-00",
              "00-" + sampled + "-" + parent + "-01")) {
        var put =
            HttpRequest.newBuilder(URI.create("http://" + replica.http() + "/v1/keys/h"))
                .header("Content-Type", "application/json")
                .header("traceparent", header)
                .PUT(HttpRequest.BodyPublishers.ofString("{\"value\": \"v\"}"));
        var response = http.send(put.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(2, response.statusCode() / 100, response.body());
      }
    }
    awaitTree(FORWARDED_PUT, sampled, parent);
    assertEquals(List.of(), COLLECTOR.trace(unsampled));
    assertTrue(
        COLLECTOR.all().stream()
            .noneMatch(span -> span.source().matches("n[12]") && span.parentId().isEmpty()),
        "a node started a trace although tracing.sample_ratio is 0");
  }

  private ClusterNode samplingNode(String endpoint) {
    var builder = Cluster.named("sampling").inProcess().nodes(1);
    return clusters
        .start(builder.set("tracing.endpoint", endpoint).set("tracing.sample_ratio", "1"))
        .node(1);
  }

  @Test
  void aNodeStartsTracesAtItsSampleRatio() {
    try (var collector = new FakeCollector()) {
      samplingNode(collector.url() + "/").client().kv().put("a", "1");
      await()
          .until(() ->
              collector.all().stream()
                  .filter(span -> span.source().equals("n1") && span.parentId().isEmpty())
                  .anyMatch(span -> span.name().equals("put")));
    }
  }

  @Test
  void aCollectorThatDoesNotRespondDelaysNeitherRequestsNorTheShutdown() throws IOException {
    try (var silent = new ServerSocket(0)) {
      var node = samplingNode("http://127.0.0.1:" + silent.getLocalPort());
      var kv = node.client().kv().async();
      // These writes have enough spans for four exports, each of which times out after 5 seconds.
      CompletableFuture.allOf(
              IntStream.range(0, 400)
                  .mapToObj(i -> kv.put("k" + i, "v"))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
      long start = System.nanoTime();
      node.terminate();
      Duration stopping = Duration.ofNanos(System.nanoTime() - start);
      assertTrue(stopping.compareTo(Duration.ofSeconds(8)) < 0, stopping.toString());
    }
  }
}
