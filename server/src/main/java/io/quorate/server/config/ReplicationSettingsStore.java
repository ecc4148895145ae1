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
 * Implements {@code POST /replication/configure}, which saves replication settings in the data
 * directory, to take effect at the next startup. Each call replaces the previously saved settings.
 * Saved settings take precedence over the configuration file, but not over environment variables or
 * flags. Thread-safe.
 */
public final class ReplicationSettingsStore {
  private static final SettingSource SOURCE = new SettingSource("POST /replication/configure");
  private static final Set<String> STRING_FIELDS = Set.of("role", "bind_address", "master_address");
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * The response body of {@code POST /replication/configure}. The record's component names are the
   * JSON field names.
   */
  public record Reply(boolean success, String role, String message) {}

  private final NodeConfig config;
  private final Supplier<Optional<ReplicationRole>> currentRole;

  /**
   * Creates a store that saves replication settings for the next startup of a running node.
   *
   * @param config the configuration that the node is running with
   * @param currentRole the supplier of the node's actual role, which is empty if the node has not
   *     joined a cluster
   */
  public ReplicationSettingsStore(
      NodeConfig config, Supplier<Optional<ReplicationRole>> currentRole) {
    this.config = config;
    this.currentRole = currentRole;
  }

  /**
   * Validates the configuration that the next start would use, and durably saves the settings.
   *
   * @param json a JSON object with {@code role} and optionally other {@link
   *     CompatibilityAliases#FIELDS}
   * @throws ConfigException if the settings are invalid; it lists all problems, and nothing is
   *     saved
   * @throws UncheckedIOException if the data directory cannot be written
   */
  public synchronized Reply configure(String json) {
    List<String> problems = new ArrayList<>();
    Optional<ReplicationRole> current = currentRole.get();
    List<RawSettingValue> fields = parseFields(json, current, problems);
    throwIfAny(problems);
    ResolvedSettings next = SettingResolver.resolve(config.sources(), fields);
    Map<String, RawSettingValue> configured = CompatibilityAliases.resolve(fields, problems);
    for (Setting<?> key : SettingCatalog.ALL) {
      RawSettingValue given = configured.get(key.name());
      // A member keeps its actual role, whichever role a variable or flag specifies.
      if (given != null && !(key.equals(ReplicationSettings.ROLE) && current.isPresent())) {
        checkNotOverridden(key, given.text(), next, problems);
      }
    }
    throwIfAny(problems);
    try {
      new StoredNodeConfig(config.dataDir()).saveSettings(configured);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Reply(
        true,
        current.orElse(next.get(ReplicationSettings.ROLE)) == ReplicationRole.PRIMARY
            ? "Master"
            : "Replica",
        "Replication configured successfully. Server restart required.");
  }

  private List<RawSettingValue> parseFields(
      String json, Optional<ReplicationRole> current, List<String> problems) {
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
      case "master", "primary" -> {
        checkRoleUnchanged(current, ReplicationRole.PRIMARY, problems);
        if (!body.path("master_address").asText().isEmpty()) {
          problems.add("master_address: must not be set on the primary");
        }
      }
      case "replica" -> checkRoleUnchanged(current, ReplicationRole.REPLICA, problems);
      default ->
          problems.add("role: expected \"master\" or \"replica\", found " + body.path("role"));
    }
    List<RawSettingValue> fields = new ArrayList<>();
    for (Map.Entry<String, JsonNode> field : body.properties()) {
      String name = CompatibilityAliases.FIELDS.get(field.getKey());
      boolean isText = STRING_FIELDS.contains(field.getKey());
      if (name == null) {
        problems.add(
            "%s: unknown field; valid fields are %s"
                .formatted(
                    field.getKey(),
                    String.join(", ", new TreeSet<>(CompatibilityAliases.FIELDS.keySet()))));
      } else if (isText ? !field.getValue().isTextual() : !field.getValue().isIntegralNumber()) {
        problems.add(
            "%s: expected %s, found %s"
                .formatted(field.getKey(), isText ? "a string" : "an integer", field.getValue()));
      } else {
        fields.add(new RawSettingValue(name, field.getValue().asText(), SOURCE));
      }
    }
    return fields;
  }

  private static <T> void checkNotOverridden(
      Setting<T> key, String requested, ResolvedSettings next, List<String> problems) {
    if (!key.type().parse().apply(requested).equals(next.get(key))) {
      problems.add(
          "%s: the value %s from %s takes precedence over this request; change it there; found %s"
              .formatted(key.name(), next.print(key), next.source(key), requested));
    }
  }

  private static void checkRoleUnchanged(
      Optional<ReplicationRole> current, ReplicationRole role, List<String> problems) {
    if (current.isPresent() && current.get() != role) {
      problems.add(
          "role: this node is a %s, and its configuration cannot make it a %s. %s"
              .formatted(roleName(current.get()), roleName(role), howToChange(current.get())));
    }
  }

  private static String howToChange(ReplicationRole role) {
    return switch (role) {
      case REPLICA, NONE ->
          "To promote it, run `quorate leader step-down --to NODE`, or `quorate failover --to NODE`"
              + " if the primary is down, or use POST /replication/promote";
      case PRIMARY ->
          "Promote another node with `quorate leader step-down` or POST /replication/promote";
      case WITNESS -> "A witness has no data; add a separate node as a replica";
    };
  }

  private static String roleName(ReplicationRole role) {
    return ReplicationSettings.ROLE.type().print().apply(role);
  }

  private static void throwIfAny(List<String> problems) {
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
  }
}
