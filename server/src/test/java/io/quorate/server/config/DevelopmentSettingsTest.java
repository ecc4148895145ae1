package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DevelopmentSettingsTest {
  @TempDir Path directory;

  @Test
  void aServerWithoutSettingsIsASingleNodeOnLoopback() {
    NodeConfig config = load(null, Map.of(), Map.of());
    assertTrue(config.isDevelopment());
    assertTrue(config.isLocal());
    assertEquals(List.of(new InitialMember("n1", "127.0.0.1", 7400)), config.members());
    assertEquals(Path.of("quorate-7400").toAbsolutePath(), config.dataDir());
  }

  @ParameterizedTest
  @CsvSource({
    "HOME,/root",
    "QUORATE_JVM_OPTS,-ea",
    "QUORATE_ENDPOINTS,db1:7400",
    "QUORATE_SERVICE_HOST,10.0.0.1",
    "QUORATE_PORT,tcp://10.0.0.1:7400"
  })
  void variablesThatAreNotSettingsAreIgnored(String name, String value) {
    assertTrue(load(null, Map.of(name, value), Map.of()).isDevelopment());
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_NODE_NAME,n1",
    "QUORATE_NODE_DATA_DIR,data",
    "QUORATE_MEMBERS,''",
    "QUORATE_NODE_NAM,n1",
    "QUORATE_CONFIG,node.yaml",
    "QUORATE_PERSISTENCE_ENABLED,true",
    "REPLICATION_LOG_SIZE,5000"
  })
  void anyVariableThatNamesASettingRequiresACompleteConfiguration(String name, String value) {
    assertIncomplete(null, Map.of(name, value), Map.of());
  }

  @Test
  void anyFlagOrFileRequiresACompleteConfiguration() throws IOException {
    assertIncomplete(null, Map.of(), Map.of("node.name", "n1"));
    assertIncomplete(null, Map.of(), Map.of("node.data_dir", directory.toString()));
    assertIncomplete(Files.createFile(directory.resolve("empty.yaml")), Map.of(), Map.of());
    assertThrows(
        ConfigException.class, () -> load(directory.resolve("missing.yaml"), Map.of(), Map.of()));
  }

  @Test
  void aNodeWithANameAndADirectoryStillHasNoMembers() {
    NodeConfig config =
        load(null, Map.of(), Map.of("node.name", "n1", "node.data_dir", directory.toString()));
    assertFalse(config.isDevelopment());
    assertEquals(List.of(), config.members());
  }

  @Test
  void commandsOtherThanTheServerRequireAConfiguration() {
    assertThrows(ConfigException.class, () -> NodeConfig.load(null, Map.of(), Map.of()));
  }

  private static void assertIncomplete(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    List<String> problems =
        assertThrows(ConfigException.class, () -> load(file, environment, overrides)).problems();
    assertTrue(
        problems.stream().anyMatch(problem -> problem.contains("required but not set")),
        problems::toString);
  }

  private static NodeConfig load(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    return NodeConfig.load(file, environment, overrides, ProcessMemory.UNKNOWN);
  }
}
