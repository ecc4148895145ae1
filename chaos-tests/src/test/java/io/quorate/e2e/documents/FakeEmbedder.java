package io.quorate.e2e.documents;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.EmbedderConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An embedding service whose models give unrelated vectors. A name such as a-16 has the dimension.
 */
final class FakeEmbedder implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  final Set<String> failingModels = ConcurrentHashMap.newKeySet();
  final AtomicInteger failures = new AtomicInteger();

  /** The requests that wait, by their first text. */
  private final Map<String, Hold> holds = new ConcurrentHashMap<>();

  private final Map<String, Integer> texts = new ConcurrentHashMap<>();
  private final HttpServer server;

  record Hold(CompletableFuture<Void> arrived, CompletableFuture<Void> released) {
    void release() {
      released.complete(null);
    }
  }

  FakeEmbedder() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::respond);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/v1/embeddings";
  }

  CollectionOptions options(String model) {
    return CollectionOptions.vectors(dimension(model), DistanceMetric.COSINE)
        .withEmbedder(EmbedderConfig.of(url(), model));
  }

  static int dimension(String model) {
    return switch (model) {
      case "all-minilm" -> 384;
      case "nomic-embed-text" -> 768;
      default -> Integer.parseInt(model.substring(model.indexOf('-') + 1));
    };
  }

  static float[] vector(String model, String text) {
    var random = new SplittableRandom((long) model.hashCode() << 32 ^ text.hashCode());
    var vector = new float[dimension(model)];
    for (int i = 0; i < vector.length; i++) {
      vector[i] = random.nextInt(-1000, 1000) + 0.5f;
    }
    return vector;
  }

  /** Returns the number of texts that a model has embedded. */
  int embedded(String model) {
    return texts.getOrDefault(model, 0);
  }

  /** Delays the next request that starts with a text. */
  Hold hold(String text) {
    var hold = new Hold(new CompletableFuture<>(), new CompletableFuture<>());
    holds.put(text, hold);
    return hold;
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      var request = JSON.readTree(exchange.getRequestBody());
      String model = request.get("model").asText();
      Hold hold = holds.remove(request.get("input").get(0).asText());
      if (hold != null) {
        hold.arrived.complete(null);
        hold.released.join();
      }
      if (failingModels.contains(model) || request.get("input").toString().contains("too long")) {
        failures.incrementAndGet();
        exchange.sendResponseHeaders(500, -1);
        return;
      }
      var data = new ArrayList<Map<String, Object>>();
      for (var text : request.get("input")) {
        data.add(Map.of("index", data.size(), "embedding", vector(model, text.asText())));
      }
      texts.merge(model, data.size(), Integer::sum);
      // With a kept connection, this server's two writes would wait for a delayed acknowledgment.
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(JSON.writeValueAsBytes(Map.of("data", data)));
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
