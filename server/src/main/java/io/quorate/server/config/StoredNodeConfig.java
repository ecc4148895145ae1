package io.quorate.server.config;

import com.fasterxml.jackson.databind.JsonNode;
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
    return Optional.of(identity().path("name").asText()).filter(name -> !name.isEmpty());
  }

  boolean hasIdentity() {
    return Files.exists(identityFile());
  }

  /**
   * Returns the node's recorded {@code grpc} or {@code http} address, or an empty string if the
   * node has not joined a cluster.
   */
  String address(String protocol) {
    JsonNode identity = identity();
    for (JsonNode peer : identity.path("group").path("peers")) {
      if (peer.path("id").equals(identity.path("node_id"))) {
        return peer.path(protocol).asText();
      }
    }
    return "";
  }

  private JsonNode identity() {
    try {
      return JSON.readTree(identityFile().toFile());
    } catch (IOException e) {
      // If node.json exists but is unreadable, a later startup step reports the error.
      return JSON.missingNode();
    }
  }

  private Path identityFile() {
    return path.resolve("node.json");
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

  Path settingsFile() {
    return path.resolve("configured.yaml");
  }
}
