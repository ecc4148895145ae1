package io.quorate.server.config;

import io.quorate.proto.v1.ReplicationConfigured;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements {@code POST /replication/configure}, which saves replication settings in the data
 * directory, to take effect at the next startup. Each call replaces the previously saved settings.
 * Saved settings take precedence over the configuration file, but not over environment variables or
 * flags. Thread-safe.
 */
public final class ReplicationSettingsStore {
  private static final SettingSource SOURCE = new SettingSource("POST /replication/configure");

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
   * @throws ConfigException if the settings are invalid; it lists all problems, and nothing is
   *     saved
   * @throws UncheckedIOException if the data directory cannot be written
   */
  public synchronized ReplicationConfigured configure(
      io.quorate.proto.v1.ReplicationSettings request) {
    List<String> problems = new ArrayList<>();
    Optional<ReplicationRole> current = currentRole.get();
    List<RawSettingValue> fields = parseFields(request, current, problems);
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
    boolean primary = current.orElse(next.get(ReplicationSettings.ROLE)) == ReplicationRole.PRIMARY;
    return ReplicationConfigured.newBuilder()
        .setRole(primary ? "primary" : "replica")
        .setMessage("Replication configured successfully. Server restart required.")
        .build();
  }

  private static List<RawSettingValue> parseFields(
      io.quorate.proto.v1.ReplicationSettings request,
      Optional<ReplicationRole> current,
      List<String> problems) {
    switch (request.getRole()) {
      case "master", "primary" -> {
        checkRoleUnchanged(current, ReplicationRole.PRIMARY, problems);
        if (!request.getPrimaryAddress().isEmpty()) {
          problems.add("master_address: must not be set on the primary");
        }
      }
      case "replica" -> checkRoleUnchanged(current, ReplicationRole.REPLICA, problems);
      default ->
          problems.add(
              "role: expected \"master\" or \"replica\", found \"%s\""
                  .formatted(request.getRole()));
    }
    return Stream.of(
            field("role", request.getRole()),
            field("bind_address", request.getBindAddress()),
            field("master_address", request.getPrimaryAddress()),
            field("heartbeat_interval", request.getHeartbeatIntervalS()),
            field("log_size", request.getLogSize()),
            field("reconnect_interval", request.getReconnectIntervalS()))
        .filter(field -> !field.text().isEmpty())
        .toList();
  }

  private static RawSettingValue field(String name, long value) {
    return field(name, value == 0 ? "" : String.valueOf(value));
  }

  private static RawSettingValue field(String name, String text) {
    String setting = Objects.requireNonNull(CompatibilityAliases.FIELDS.get(name));
    return new RawSettingValue(setting, text, SOURCE);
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
