package io.quorate.server.request.embedding;

import static io.quorate.server.api.ClientKeys.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EmbeddersTest {
  private final RequestMemoryLimiter memory = ProcessResources.unshared().requests();

  @ParameterizedTest
  @CsvSource({
    "https://api.example.com/v1, true",
    "https://API.example.com:443/v1/embeddings?version=2, true",
    "http://api.example.com/v1/embeddings, false",
    "https://api.example.com:8443/v1/embeddings, false",
    "https://api.example.com.example.org/v1/embeddings, false",
    "https://api.example.com/v10/embeddings, false",
    "https://api.example.com/v1/../other, false",
    "https://api.example.com/v1/%2e%2e/other, false"
  })
  void sendsTheKeyOnlyBelowItsUrl(String url, boolean expected) {
    for (var prefix : new String[] {"https://api.example.com/v1", "https://api.example.com/v1/"}) {
      assertEquals(expected, Embedders.isBelow(URI.create(url), URI.create(prefix)));
    }
  }

  @Test
  @Timeout(60)
  void oneClientCannotUseAllCallsToAnEmbedder() throws Exception {
    var settings =
        Map.of(
            "node.name",
            "n1",
            "node.data_dir",
            "unused",
            "embedder.max_requests",
            "5",
            "embedder.timeout",
            "60s");
    try (var resources = new CloseableStack()) {
      var silent = resources.add(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()));
      silent.setSoTimeout(30_000);
      var embedders =
          resources.add(new Embedders(NodeConfig.load(null, Map.of(), settings), memory));
      var threads = resources.add(Executors.newCachedThreadPool());
      resources.add(threads::shutdownNow);
      var collection = Collection.newBuilder();
      collection.getEmbedderBuilder().setUrl("http://127.0.0.1:" + silent.getLocalPort());
      var deadline = Deadline.after(Duration.ofMinutes(1));
      Consumer<String> embed =
          name -> embedders.embed(collection.build(), List.of("text"), client(name), deadline);
      for (int i = 0; i < 4; i++) {
        var _ = threads.submit(() -> embed.accept("greedy"));
        resources.add(silent.accept());
      }

      var refused = assertThrows(RequestException.class, () -> embed.accept("greedy"));
      assertEquals(ErrorCode.OVERLOADED, refused.error().getCode());
      var _ = threads.submit(() -> embed.accept("modest"));
      resources.add(silent.accept());
    }
  }

  @Test
  void reservesMemoryForTheVectorsBeforeItCallsTheEmbedder() {
    var collection = Collection.newBuilder().setDimension(4096);
    collection.getEmbedderBuilder().setUrl("invalid");
    var settings = Map.of("node.name", "n1", "node.data_dir", "data");
    try (var embedders = new Embedders(NodeConfig.load(null, Map.of(), settings), memory);
        var others = memory.open(client("others"))) {
      Executable call =
          () ->
              embedders.embed(
                  collection.build(), List.of("a", "b"), client("client"), Deadline.ofRequest(0));
      others.resize(Runtime.getRuntime().maxMemory());
      assertEquals(
          ErrorCode.OVERLOADED, assertThrows(RequestException.class, call).error().getCode());
      others.resize(0);
      assertEquals(
          ErrorCode.EMBEDDER_FAILED, assertThrows(RequestException.class, call).error().getCode());
    }
  }

  @Test
  void keyRequiresAUrl() {
    var settings = Map.of("node.name", "n1", "embedder.key_file", "key");
    var failure =
        assertThrows(ConfigException.class, () -> NodeConfig.load(null, Map.of(), settings));
    assertTrue(failure.toString().contains("requires embedder.key_url"), failure::toString);
  }
}
