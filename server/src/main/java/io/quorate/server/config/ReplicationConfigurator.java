package io.quorate.server.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Takes replication settings while the node runs, for its next start: {@code POST
 * /replication/configure}. They are kept in the data folder instead of those that were taken
 * before, and win over the file, not over variables and flags. Thread-safe.
 */
public final class ReplicationConfigurator {
  private static final SettingSource SOURCE = new SettingSource("POST /replication/configure");
  private static final Set<String> TEXTS = Set.of("role", "bind_address", "master_address");
  private static final ObjectMapper JSON = new ObjectMapper();

  /** What the caller is told, as JSON with these fields. */
  public record Reply(boolean success, String role, String message) {}

  private final NodeConfig config;
  private final Supplier<Optional<ReplicationRole>> present;

  /**
   * @param config with which the node runs
   * @param present what the node is by its data; empty = it belongs to no cluster yet
   */
  public ReplicationConfigurator(NodeConfig config, Supplier<Optional<ReplicationRole>> present) {
    this.config = config;
    this.present = present;
  }

  /**
   * Checks what the next start would say, and keeps the settings; durable on return.
   *
   * @param json an object with {@code role}, and others of {@link GuideAliases#FIELDS}
   * @throws ConfigException with every problem; nothing has changed then
   * @throws UncheckedIOException when the data folder cannot be written
   */
  public synchronized Reply configure(String json) {
    List<String> problems = new ArrayList<>();
    List<RawValue> fields = fields(json, problems);
    refuse(problems);
    ResolvedSettings next = SettingResolver.resolve(config.sources(), fields);
    Map<String, RawValue> configured = GuideAliases.resolve(fields, problems);
    for (Setting<?> key : SettingCatalog.ALL) {
      RawValue given = configured.get(key.name());
      if (given != null) {
        checkWins(key, given.text(), next, problems);
      }
    }
    refuse(problems);
    try {
      new DataDirectoryInfo(config.node().dataDir()).configure(configured);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Reply(
        true,
        next.get(SettingCatalog.REPLICATION_ROLE) == ReplicationRole.PRIMARY ? "Master" : "Replica",
        "Replication configured successfully. Server restart required.");
  }

  private List<RawValue> fields(String json, List<String> problems) {
    JsonNode body;
    try {
      body = JSON.readTree(json);
    } catch (JsonProcessingException e) {
      problems.add("not valid JSON: " + e.getOriginalMessage());
      return List.of();
    }
    if (!body.isObject()) {
      problems.add("expected a JSON object, found " + body);
      return List.of();
    }
    switch (body.path("role").asText()) {
      case "master", "primary" -> checkData(ReplicationRole.PRIMARY, problems);
      case "replica" -> checkData(ReplicationRole.REPLICA, problems);
      default ->
          problems.add("role: expected \"master\" or \"replica\", found " + body.path("role"));
    }
    List<RawValue> fields = new ArrayList<>();
    for (Map.Entry<String, JsonNode> field : body.properties()) {
      String name = GuideAliases.FIELDS.get(field.getKey());
      boolean isText = TEXTS.contains(field.getKey());
      if (name == null) {
        problems.add(
            "%s: unknown field; there are %s"
                .formatted(
                    field.getKey(),
                    String.join(", ", new TreeSet<>(GuideAliases.FIELDS.keySet()))));
      } else if (isText ? !field.getValue().isTextual() : !field.getValue().isIntegralNumber()) {
        problems.add(
            "%s: expected a %s, found %s"
                .formatted(field.getKey(), isText ? "text" : "whole number", field.getValue()));
      } else {
        fields.add(new RawValue(name, field.getValue().asText(), SOURCE));
      }
    }
    return fields;
  }

  private static <T> void checkWins(
      Setting<T> key, String wanted, ResolvedSettings next, List<String> problems) {
    if (!key.type().parse().apply(wanted).equals(next.get(key))) {
      problems.add(
          "%s: it is %s by %s, which wins over what is configured here: change it there; found %s"
              .formatted(key.name(), next.print(key), next.source(key), wanted));
    }
  }

  private void checkData(ReplicationRole role, List<String> problems) {
    Optional<ReplicationRole> now = present.get();
    if (now.isPresent() && now.get() != role) {
      problems.add(
          "role: this node is a %s, and its configuration cannot make it a %s. %s"
              .formatted(word(now.get()), word(role), howToChange(now.get())));
    }
  }

  private static String howToChange(ReplicationRole role) {
    return switch (role) {
      case REPLICA, NONE ->
          "Use POST /replication/promote or `quorate replication promote --plan`; with automatic"
              + " failover, `quorate leader transfer`";
      case PRIMARY ->
          "Promote another node with POST /replication/promote or `quorate replication promote`;"
              + " with automatic failover, run `quorate leader step-down`";
      case WITNESS -> "A witness has no data; add a separate node as a replica";
    };
  }

  private static String word(ReplicationRole role) {
    return SettingCatalog.REPLICATION_ROLE.type().print().apply(role);
  }

  private static void refuse(List<String> problems) {
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
  }
}
