package io.quorate.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the single development node that a server runs if it has no configuration at all.
 * They are not defaults, because a node with an incomplete configuration must never bootstrap a
 * cluster of its own.
 */
final class DevelopmentSettings {
  private DevelopmentSettings() {}

  /**
   * Returns whether there is no file, no flag and no variable that names a setting. An unknown
   * {@code QUORATE_} variable counts as a setting, because it is probably a misspelled one.
   */
  static boolean appliesTo(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    List<String> unknown = new ArrayList<>();
    return file == null
        && overrides.isEmpty()
        && EnvironmentSettings.read(environment, unknown).isEmpty()
        && unknown.isEmpty();
  }

  /** Returns the settings by key. They take precedence over those saved in the data directory. */
  static Map<String, String> values() {
    return Map.of(
        // With the default cluster name, this node would join a cluster that has lost its member
        // at this address.
        NodeSettings.CLUSTER.name(), "development",
        NodeSettings.NAME.name(), "n1",
        // This is also the default directory of a primary or a replica. If such a node loses its
        // environment variables, it fails to start instead of serving an empty store.
        NodeSettings.DATA_DIR.name(), Path.of("quorate-7400").toAbsolutePath().toString(),
        NetworkSettings.LISTEN_HOST.name(), HostNames.LOOPBACK,
        NetworkSettings.BASE_PORT.name(), "7400",
        NodeSettings.MEMBERS.name(), "n1=" + HostNames.address(HostNames.LOOPBACK, 7400),
        ReplicationSettings.ROLE.name(), "none",
        ReplicationSettings.PRIMARY_ADDRESS.name(), "",
        NodeSettings.BOOTSTRAP_DELAY.name(), "0s");
  }
}
