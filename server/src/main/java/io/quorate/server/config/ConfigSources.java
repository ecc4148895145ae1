package io.quorate.server.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The configuration file, environment variables and flags from which a node's settings are loaded.
 *
 * @param overrides the values of {@code --set} flags, by key
 * @param isDevelopment whether the overrides are the {@link DevelopmentSettings}
 */
record ConfigSources(
    @Nullable Path file,
    Map<String, String> environment,
    Map<String, String> overrides,
    ProcessMemory process,
    boolean isDevelopment) {
  ConfigSources {
    environment = Map.copyOf(environment);
    overrides = Map.copyOf(overrides);
  }

  ConfigSources(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    this(file, environment, overrides, ProcessMemory.UNKNOWN);
  }

  ConfigSources(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      ProcessMemory process) {
    this(file, environment, overrides, process, false);
  }

  static ConfigSources development(ProcessMemory process) {
    return new ConfigSources(null, Map.of(), DevelopmentSettings.values(), process, true);
  }

  /** Returns a copy with further settings, which take precedence over all others. */
  ConfigSources with(Map<String, String> added) {
    var all = new HashMap<>(overrides);
    all.putAll(added);
    return new ConfigSources(file, environment, all, process);
  }

  List<RawSettingValue> flags() {
    return overrides.entrySet().stream()
        .map(set ->
            new RawSettingValue(
                set.getKey(),
                set.getValue(),
                isDevelopment ? SettingSource.DEVELOPMENT : SettingSource.flag(set.getKey())))
        .toList();
  }
}
