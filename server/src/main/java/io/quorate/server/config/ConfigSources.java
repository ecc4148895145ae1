package io.quorate.server.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The configuration file, environment variables and flags from which a node's settings are loaded.
 * All instances compare as equal, so that two configurations with the same values are equal
 * regardless of their sources.
 */
public final class ConfigSources {
  private final @Nullable Path file;
  private final Map<String, String> environment;
  private final Map<String, String> overrides;
  private final ProcessMemory process;
  private final boolean development;
  private final @Nullable ResolvedSettings resolved;

  /**
   * Creates the sources from copies of the given maps.
   *
   * @param file the YAML configuration file, or null if there is none
   * @param environment all environment variables; unknown ones that start with {@code QUORATE_} are
   *     errors
   * @param overrides the values of {@code --set} flags, by key
   */
  ConfigSources(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    this(file, environment, overrides, ProcessMemory.UNKNOWN);
  }

  ConfigSources(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      ProcessMemory process) {
    this(file, environment, overrides, process, false, null);
  }

  private ConfigSources(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      ProcessMemory process,
      boolean development,
      @Nullable ResolvedSettings resolved) {
    this.development = development;
    this.process = process;
    this.resolved = resolved;
    this.file = file;
    this.environment = Map.copyOf(environment);
    this.overrides = Map.copyOf(overrides);
  }

  /** Returns the sources of a development node, whose settings take the place of the flags. */
  static ConfigSources development(ProcessMemory process) {
    return new ConfigSources(null, Map.of(), DevelopmentSettings.values(), process, true, null);
  }

  boolean isDevelopment() {
    return development;
  }

  @Nullable Path file() {
    return file;
  }

  Map<String, String> environment() {
    return environment;
  }

  ProcessMemory process() {
    return process;
  }

  /** Returns a copy with further settings, which take precedence over all others. */
  ConfigSources with(Map<String, String> added) {
    var all = new HashMap<>(overrides);
    all.putAll(added);
    return new ConfigSources(file, environment, all, process);
  }

  /** Returns a copy that remembers the settings that these sources have yielded. */
  ConfigSources resolvedTo(ResolvedSettings settings) {
    return new ConfigSources(file, environment, overrides, process, development, settings);
  }

  List<EffectiveSetting> effectiveSettings() {
    ResolvedSettings settings = Objects.requireNonNull(resolved);
    return SettingCatalog.ALL.stream()
        .map(
            key ->
                new EffectiveSetting(key.name(), settings.print(key), settings.source(key).text()))
        .toList();
  }

  List<RawSettingValue> flags() {
    return overrides.entrySet().stream()
        .map(
            set ->
                new RawSettingValue(
                    set.getKey(),
                    set.getValue(),
                    development ? SettingSource.DEVELOPMENT : SettingSource.flag(set.getKey())))
        .toList();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConfigSources;
  }

  @Override
  public int hashCode() {
    return 0;
  }
}
