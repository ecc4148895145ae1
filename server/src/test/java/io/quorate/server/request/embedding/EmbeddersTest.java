package io.quorate.server.request.embedding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EmbeddersTest {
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
  void keyRequiresAUrl() {
    var settings = Map.of("node.name", "n1", "embedder.key_file", "key");
    var failure =
        assertThrows(ConfigException.class, () -> NodeConfig.load(null, Map.of(), settings));
    assertTrue(failure.toString().contains("requires embedder.key_url"), failure::toString);
  }
}
