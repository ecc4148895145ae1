package io.quorate.e2e.documents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.EmbedderFailedException;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.Outcome;
import io.quorate.client.SearchOptions;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the embedder of a collection. The name of the model selects the service's behavior. */
@Timeout(120)
class ServerEmbeddingIT {
  private static final String KEY = "test-api-key";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Set<String> PATHS_WITH_KEY = ConcurrentHashMap.newKeySet();
  private static final Set<String> BROKEN_MODELS = ConcurrentHashMap.newKeySet();
  private static final AtomicInteger STALLED = new AtomicInteger();
  private static final CompletableFuture<Void> FINISHED = new CompletableFuture<>();
  private static final HttpServer SERVICE = startService();
  private static final String URL = "http://127.0.0.1:" + SERVICE.getAddress().getPort();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("server-embedding")
              .inProcess()
              .nodes(1)
              .mirror("m1", "n1")
              .beforeStart(ServerEmbeddingIT::configureEmbedder));

  private final ClusterNode node = SHARED.get().node(1);

  private static void configureEmbedder(Cluster cluster) throws IOException {
    cluster
        .node(1)
        .set("embedder.key_file", Files.writeString(cluster.directory().resolve("key"), KEY + "\n"))
        .set("embedder.key_url", URL + "/v1")
        .set("embedder.timeout", "3s")
        .set("embedder.max_requests", 1);
  }

  private static HttpServer startService() {
    try {
      var service =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      service.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
      service.createContext("/", ServerEmbeddingIT::respond);
      service.start();
      return service;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterAll
  static void stopService() {
    FINISHED.complete(null);
    SERVICE.stop(0);
  }

  /** Maps a text to its length and 1. */
  private static void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (("Bearer " + KEY).equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
        PATHS_WITH_KEY.add(exchange.getRequestURI().getPath());
      }
      var request = JSON.readTree(exchange.getRequestBody());
      var model = request.get("model").asText();
      var data = new ArrayList<Map<String, Object>>();
      for (var text : request.get("input")) {
        var vector = model.equals("narrow") ? List.of(1) : List.of(text.asText().length(), 1);
        data.add(Map.of("index", data.size(), "embedding", vector));
      }
      var body =
          switch (model) {
            case "garbled", "denied" -> "the key " + KEY + " is not valid";
            case "verbose" -> " ".repeat(1 << 20);
            default -> JSON.writeValueAsString(Map.of("data", data));
          };
      var denied = model.equals("denied") || BROKEN_MODELS.contains(model);
      exchange.getResponseHeaders().set("Location", URL + "/v1/elsewhere");
      exchange.sendResponseHeaders(denied ? 401 : model.equals("moved") ? 307 : 200, 0);
      if (model.equals("stalled")) {
        exchange.getResponseBody().flush();
        STALLED.incrementAndGet();
        FINISHED.join();
      }
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  private DocumentCollection collection(String model, String endpoint, String field) {
    var collection = node.client().collection(model);
    collection.create(
        CollectionOptions.vectors(2, DistanceMetric.EUCLIDEAN)
            .withEmbedder(EmbedderConfig.of(endpoint, model).withField(field)));
    return collection.withServerEmbedding();
  }

  private DocumentCollection collection(String model) {
    return collection(model, URL + "/v1", "text");
  }

  private static Document text(String id, int length) {
    return Document.of(id).with("text", "x".repeat(length));
  }

  private static String nearest(DocumentCollection collection, int length) {
    var found = collection.searchSimilar("y".repeat(length), SearchOptions.nearest(1));
    return found.hits().getFirst().document().id();
  }

  @Test
  void embedsMissingVectorsAndSearchesOnAMirror() {
    var notes = collection("notes");
    notes.insert(IntStream.rangeClosed(1, 70).mapToObj(n -> text("d" + n, n)).toList());
    notes.insert(text("own", 5).withVector(new float[] {100, 1}));
    assertEquals("d40", nearest(notes, 40));
    assertEquals("own", nearest(notes, 99));
    assertThrows(InvalidArgumentException.class, () -> notes.insert(Document.of("no-text")));
    SHARED.get().start("m1");
    assertEquals("d7", nearest(SHARED.get().node("m1").client().collection("notes"), 7));
  }

  /** Runs {@code doc import} on JSONL with single quotes, and returns all of its output. */
  private String load(int exitCode, String collection, String lines, String... options) {
    var output = new ByteArrayOutputStream();
    var out = new PrintStream(output, true, UTF_8);
    var in = new ByteArrayInputStream(lines.replace('\'', '"').getBytes(UTF_8));
    var terminal = new Terminal(in, out, out, Map.of("QUORATE_ENDPOINTS", node.address()), false);
    var args = new ArrayList<>(List.of("doc", "import", collection, "-"));
    args.addAll(List.of(options));
    assertEquals(
        exitCode, Main.run(terminal, args.toArray(String[]::new)), () -> output.toString(UTF_8));
    return output.toString(UTF_8);
  }

  @Test
  void anImportEmbedsRowsWithoutVectors() {
    var imported = collection("imported");
    // The second import finds the generated IDs in use by the same documents.
    for (var attempt = 0; attempt < 2; attempt++) {
      var output = load(ExitCode.OK, "imported", "{'text':'abc'}\n{'text':'a','vector':[9,1]}");
      assertTrue(output.contains("1 document has a vector from the collection's embedder"), output);
    }
    assertEquals(3, imported.get("0").orElseThrow().vector()[0]);
    assertEquals(9, imported.get("1").orElseThrow().vector()[0]);

    var lines = "{'id':'a','text':'ab'}\n{'id':'b'}";
    var error = load(ExitCode.USAGE, "imported", lines);
    assertTrue(error.contains("stdin:2:"), error);
    assertEquals(2, imported.get("a").orElseThrow().vector()[0]);
    load(ExitCode.OK, "imported", lines, "--allow-missing-vectors");
    assertEquals(0, imported.get("a").orElseThrow().vector().length);
  }

  @Test
  void sendsTheKeyOnlyToItsUrl() {
    collection("trusted").insert(text("a", 1));
    collection("untrusted", URL + "/other", "text").insert(text("a", 1));
    assertTrue(PATHS_WITH_KEY.contains("/v1/embeddings"));
    assertFalse(PATHS_WITH_KEY.contains("/other"));
  }

  @Test
  void rejectsAnUpdateThatWouldLeaveAStaleVector() {
    var pages = collection("pages", URL + "/v1", "page.body");
    pages.insert(Document.of("a").with("page", Map.of("body", "text", "title", "old")));
    pages.updateMetadata("a", Map.of("page.title", "new", "page.body", "text"), List.of());
    assertThrows(
        InvalidArgumentException.class,
        () -> pages.updateMetadata("a", Map.of("page.body", "longer text"), List.of()));
    assertThrows(
        InvalidArgumentException.class, () -> pages.updateMetadata("a", Map.of(), List.of("page")));
  }

  @ParameterizedTest
  @CsvSource({
    "denied, status 401",
    "garbled, invalid response",
    "moved, status 307",
    "narrow, vector of 1 dimensions",
    "verbose, response of more than",
    "down, cannot be reached"
  })
  void reportsAFailureWithoutTheKey(String model, String expected) {
    var notes =
        collection(model, model.equals("down") ? "http://127.0.0.1:1/v1" : URL + "/v1", "text");
    var failure = assertThrows(EmbedderFailedException.class, () -> notes.insert(text("a", 1)));
    assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    assertTrue(failure.toString().contains(expected), failure::toString);
    assertFalse(failure.toString().contains(KEY), failure::toString);
    assertThrows(EmbedderFailedException.class, () -> nearest(notes, 1));
    assertTrue(notes.get("a").isEmpty());
  }

  @Test
  void aStalledEmbedderDoesNotDelayOtherRequests() {
    var slow = collection("stalled", URL + "/stalled", "text").withTimeout(Duration.ofMinutes(1));
    var healthy = collection("healthy");
    var waiting = slow.async().insert(text("a", 1));
    await().until(() -> STALLED.get() == 1);

    var excess = assertThrows(StatusRuntimeException.class, () -> send(insert("stalled")));
    assertTrue(excess.toString().contains("embedder.max_requests"), excess::toString);
    healthy.insert(text("a", 1));
    slow.insert(Document.of("b").withVector(new float[] {1, 1}));

    var failure = assertThrows(RuntimeException.class, waiting::join);
    assertTrue(failure.toString().contains("did not respond within"), failure::toString);
  }

  @Test
  void aRetryOfAnAppliedWriteSucceedsAlthoughTheEmbedderFails() {
    var open = WriteRequest.newBuilder();
    open.getOperationBuilder().getOpenSessionBuilder().setClient("test");
    var session = send(open).getResult().getSession().getSessionId();
    var withKey = insert("by-key");
    withKey.getIdempotencyKeyBuilder().setKey("first");
    var inSession = insert("by-session").setSessionId(session).setSequence(1);
    for (var write : List.of(withKey, inSession)) {
      var model = write.getOperation().getPutDocuments().getCollection();
      collection(model);
      var original = send(write);
      assertTrue(original.getResult().hasPutDocuments(), original::toString);
      node.client().kv().put("later", "v");
      BROKEN_MODELS.add(model);
      var retry = send(write);
      assertTrue(retry.getDuplicate());
      assertEquals(original.getToken().getRevision(), retry.getToken().getRevision());
      assertEquals(original.getResult(), retry.getResult());
    }

    // A key remains usable after a failure.
    withKey.getIdempotencyKeyBuilder().setKey("second");
    assertThrows(StatusRuntimeException.class, () -> send(withKey));
    BROKEN_MODELS.clear();
    assertEquals(List.of(2L), send(withKey).getResult().getPutDocuments().getVersionsList());
  }

  private static WriteRequest.Builder insert(String collection) {
    var write = WriteRequest.newBuilder();
    var put = write.getOperationBuilder().getPutDocumentsBuilder();
    var document = put.setCollection(collection).setEmbed(true).addDocumentsBuilder().setId("a");
    document.getMetadataBuilder().addFieldsBuilder().setName("text").getValueBuilder().setText("x");
    return write;
  }

  private WriteReply send(WriteRequest.Builder request) {
    return KvGrpc.newBlockingStub(node.direct().channel()).write(request.build());
  }
}
