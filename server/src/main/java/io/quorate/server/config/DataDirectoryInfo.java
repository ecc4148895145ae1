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

/** What a node's data folder says of its configuration. The folder may be missing. */
record DataDirectoryInfo(Path path) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The name that the node has kept since its first start here. */
  Optional<String> nodeName() {
    Path file = path.resolve("node.json");
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      return Optional.of(JSON.readTree(file.toFile()).path("name").asText())
          .filter(name -> !name.isEmpty());
    } catch (IOException e) {
      return Optional.empty(); // the start reads it again, and says what is wrong
    }
  }

  /** What {@link #configure} has kept. */
  List<RawValue> configured(List<String> problems) {
    return Files.exists(configuration())
        ? List.copyOf(YamlFile.read(configuration(), problems).values())
        : List.of();
  }

  /** Keeps these settings instead of those before; durable on return. */
  void configure(Map<String, RawValue> settings) throws IOException {
    StringBuilder yaml =
        new StringBuilder("# Kept for the next start by POST /replication/configure\n");
    for (Map.Entry<String, RawValue> setting : settings.entrySet()) {
      // A JSON string is a YAML string.
      String value = JSON.writeValueAsString(setting.getValue().text());
      yaml.append(setting.getKey()).append(": ").append(value).append('\n');
    }
    DurableFiles.replace(configuration(), yaml.toString().getBytes(StandardCharsets.UTF_8));
  }

  private Path configuration() {
    return path.resolve("configured.yaml");
  }
}
