package io.quorate.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where a node's settings come from, besides its data folder. Every two are equal: where settings
 * come from is no part of what they say.
 */
public final class ConfigSources {
  private final @Nullable Path file;
  private final Map<String, String> environment;
  private final Map<String, String> overrides;

  /**
   * @param file YAML, or null for none
   * @param environment all variables; those that begin with QUORATE_ must be known
   * @param overrides by name, from --set
   */
  ConfigSources(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    this.file = file;
    this.environment = Map.copyOf(environment);
    this.overrides = Map.copyOf(overrides);
  }

  @Nullable Path file() {
    return file;
  }

  Map<String, String> environment() {
    return environment;
  }

  List<RawValue> flags() {
    return overrides.entrySet().stream()
        .map(set -> new RawValue(set.getKey(), set.getValue(), SettingSource.flag(set.getKey())))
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
