package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class EmbedderTest {
  private static final String RESPONSE =
      "{\"data\":[{\"index\":1,\"embedding\":[3,4]},{\"index\":0,\"embedding\":[0.5,-1]}]}";

  @Test
  void returnsVectorsInInputOrder() throws IOException {
    var requestBody = new AtomicReference<>("");
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        call -> {
          requestBody.set(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          var response = RESPONSE.getBytes(StandardCharsets.UTF_8);
          call.sendResponseHeaders(200, response.length);
          call.getResponseBody().write(response);
          call.close();
        });
    server.start();
    try {
      var address = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/");
      var embedder = Embedder.http(address, "small", Map.of());
      var vectors = embedder.embed(List.of("one", "two"));
      assertArrayEquals(new float[] {0.5f, -1}, vectors.get(0));
      assertArrayEquals(new float[] {3, 4}, vectors.get(1));
      assertTrue(
          requestBody.get().contains("small") && requestBody.get().contains("two"),
          requestBody.get());
      assertThrows(UncheckedIOException.class, () -> embedder.embed(List.of("a", "b", "c")));
    } finally {
      server.stop(0);
    }
  }
}
