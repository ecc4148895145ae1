package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirrorSettingsTest {
  private static final String UPSTREAMS = "127.0.0.1:7500, localhost:7600";

  @Test
  void oneSettingMakesANodeAMirror() {
    var settings = Map.of("mirror.upstreams", UPSTREAMS);
    NodeConfig config = NodeConfig.load(null, Map.of(), settings);
    assertEquals(List.of("127.0.0.1:7500", "localhost:7600"), config.upstreams());
    String text = ConfigExplainer.explain(null, Map.of(), settings, WriteRate.ASSUMED);
    assertTrue(text.contains("This node follows 127.0.0.1:7500, or else localhost:7600"), text);
  }

  @ParameterizedTest
  @CsvSource({
    "members, n1=127.0.0.1:7500, applies only to members",
    "replication.role, primary, applies only to members",
    "node.role, witness, applies only to members",
    "mirror.repository, /backups, remove one of them",
    "mirror.repository, gs://bucket/prefix, a directory or s3://BUCKET/PREFIX",
    "backup.repository, file:///backups, a directory or s3://BUCKET/PREFIX",
    "mirror.upstreams, 127.0.0.1:7400, names only this node itself",
    "mirror.upstreams, n1, list of host:port"
  })
  void conflictingSettingsAreRejected(String key, String value, String expected) {
    var settings = new HashMap<>(Map.of("mirror.upstreams", UPSTREAMS));
    settings.put(key, value);
    String message =
        String.valueOf(
            assertThrows(ConfigException.class, () -> NodeConfig.load(null, Map.of(), settings))
                .getMessage());
    assertTrue(message.contains(expected), message);
  }
}
