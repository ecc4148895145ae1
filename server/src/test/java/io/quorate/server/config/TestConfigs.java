package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;

/** Creates configurations for tests of components that read only a few settings. */
public final class TestConfigs {
  public static final NodeConfig DEFAULT = of(Map.of());

  private TestConfigs() {}

  /** Returns the default configuration with the given settings, which are by key. */
  public static NodeConfig of(Map<String, String> settings) {
    var all = new HashMap<>(Map.of("node.name", "n1", "node.data_dir", "data"));
    all.putAll(settings);
    return NodeConfig.load(null, Map.of(), all);
  }

  /** Asserts that all settings have equal values, whatever their sources are. */
  static void assertSameValues(NodeConfig expected, NodeConfig actual) {
    for (Setting<?> key : SettingCatalog.ALL) {
      assertEquals(expected.get(key), actual.get(key), key.name());
    }
  }
}
