package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HttpEmbedderTest {
  private record Received(String uri, boolean upgrade, List<String> texts) {}

  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final HttpServer server;
  private volatile Function<List<String>, Integer> status = texts -> 200;

  HttpEmbedderTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::respond);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  /** Responds with one vector per text, whose only component is the text parsed as a number. */
  private void respond(HttpExchange exchange) throws IOException {
    var request =
        JsonParser.parseString(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    var texts =
        request.getAsJsonObject().getAsJsonArray("input").asList().stream()
            .map(JsonElement::getAsString)
            .toList();
    var upgrade = exchange.getRequestHeaders().containsKey("Upgrade");
    received.add(new Received(exchange.getRequestURI().toString(), upgrade, texts));
    var body =
        IntStream.range(0, texts.size())
            .mapToObj(i -> "{\"index\":" + i + ",\"embedding\":[" + texts.get(i) + "]}")
            .collect(Collectors.joining(",", "{\"data\":[", "]}"))
            .getBytes(UTF_8);
    exchange.getResponseHeaders().add("Retry-After", "0");
    exchange.sendResponseHeaders(status.apply(texts), body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private Embedder embedder(String path) {
    var uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + path);
    return Embedder.http(uri, "model", Map.of());
  }

  @Test
  void repeatsARequestWhoseConnectionWasClosed() {
    status =
        texts -> {
          if (received.size() != 2) {
            throw new IllegalStateException("closes the connection");
          }
          return 200;
        };
    assertEquals(1, embedder("/").embed(numbers(1)).size());
    assertThrows(UncheckedIOException.class, () -> embedder("/").embed(numbers(1)));
    assertEquals(2 + 6, received.size());
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static void assertFails(String expected, Embedder embedder, List<String> texts) {
    var failure = assertThrows(UncheckedIOException.class, () -> embedder.embed(texts));
    assertTrue(failure.toString().contains(expected), failure::toString);
  }

  @Test
  void sendsNoUpgradeHeader() {
    embedder("/v1/embeddings").embed("1");
    assertFalse(received.get(0).upgrade());
  }

  @Test
  void acceptsABaseUrl() {
    List.of("/v1", "/v1/", "/v1?key=a%20b", "/embed").forEach(path -> embedder(path).embed("1"));
    assertEquals(
        List.of("/v1/embeddings", "/v1/embeddings", "/v1/embeddings?key=a%20b", "/embed"),
        received.stream().map(Received::uri).toList());
  }

  @Test
  void connectionFailureNamesTheAddress() throws IOException {
    try (var notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var url = "http://127.0.0.1:" + notListening.getLocalPort() + "/v1/embeddings";
      assertFails(url, Embedder.http(URI.create(url), "model", Map.of()), numbers(1));
    }
  }

  @Test
  void emptyListSendsNoRequest() {
    assertEquals(List.of(), embedder("/").embed(List.of()));
    assertEquals(List.of(), received);
  }

  @Test
  void manyTextsAreSentInBatches() {
    var vectors = embedder("/").embed(numbers(70));
    assertEquals(numbers(70), vectors.stream().map(vector -> "" + (int) vector[0]).toList());
    assertEquals(
        List.of(32, 32, 6), received.stream().map(request -> request.texts().size()).toList());
  }

  @Test
  void batchThatIsTooLargeIsSplit() {
    status = texts -> texts.size() > 2 ? 413 : 200;
    var vectors = embedder("/").embed(numbers(5));
    assertEquals(numbers(5), vectors.stream().map(vector -> "" + (int) vector[0]).toList());
  }

  @Test
  void rejectedTextIsNamed() {
    status = texts -> texts.contains("37") ? 500 : 200;
    assertFails("text at index 37", embedder("/"), numbers(40));
  }

  @Test
  void overloadIsRetriedALimitedNumberOfTimes() {
    status = texts -> List.of(429, 503, 200).get(received.size() - 1);
    assertEquals(7, embedder("/").embed("7")[0]);
    received.clear();
    status = texts -> 429;
    assertFails("429", embedder("/"), numbers(4));
    assertEquals(6, received.size());
  }

  @Test
  void authenticationFailureIsNotRetried() {
    status = texts -> 401;
    assertFails("401", embedder("/"), numbers(4));
    assertEquals(1, received.size());
  }

  @Test
  void emptyVectorIsAnError() {
    assertFails("no vector", embedder("/"), List.of(""));
  }
}
