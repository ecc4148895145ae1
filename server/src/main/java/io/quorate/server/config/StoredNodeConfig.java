package io.quorate.server.config;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads and writes the configuration stored in a node's data directory, which may not exist yet.
 */
record StoredNodeConfig(Path path) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * Returns the node name that was stored at first startup, or empty if the name is missing or
   * unreadable.
   */
  Optional<String> nodeName() {
    Path file = path.resolve("node.json");
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(JSON.readTree(file.toFile()).path("name").asText())
          .filter(name -> !name.isEmpty());
    } catch (IOException e) {
      // Ignore the unreadable node.json here, because a later startup step reports the error.
      return Optional.empty();
    }
  }

  /**
   * Returns the settings that were saved in the data directory by {@code POST
   * /replication/configure}.
   */
  List<RawSettingValue> savedSettings(List<String> problems) {
    return Files.exists(settingsFile())
        ? List.copyOf(YamlFile.read(settingsFile(), problems).values())
        : List.of();
  }

  /** Durably saves these settings, replacing any that were saved before. */
  void saveSettings(Map<String, RawSettingValue> settings) throws IOException {
    StringBuilder yaml =
        new StringBuilder("# Saved for the next start by POST /replication/configure\n");
    for (Map.Entry<String, RawSettingValue> setting : settings.entrySet()) {
      // JSON string syntax is also valid YAML, so the JSON writer can quote the value.
      String value = JSON.writeValueAsString(setting.getValue().text());
      yaml.append(setting.getKey()).append(": ").append(value).append('\n');
    }
    DurableFiles.replace(settingsFile(), yaml.toString().getBytes(StandardCharsets.UTF_8));
  }

  private Path settingsFile() {
    return path.resolve("configured.yaml");
  }
}
