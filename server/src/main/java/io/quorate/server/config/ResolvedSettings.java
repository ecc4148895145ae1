package io.quorate.server.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Holds the value and source of every setting. {@link SettingResolver} populates it, and it is not
 * modified afterward.
 */
final class ResolvedSettings {
  // The map is keyed by name rather than by Setting, because the first call to a record's
  // generated hashCode method adds 7 ms to startup.
  private final Map<String, Object> values = new HashMap<>();
  private final Map<String, SettingSource> sources = new HashMap<>();
  private final Set<String> explicit = new HashSet<>();

  private final List<String> warnings;

  /**
   * Creates an empty set of values.
   *
   * @param warnings warnings about settings that have no effect
   */
  ResolvedSettings(List<String> warnings) {
    this.warnings = warnings;
  }

  List<String> warnings() {
    return warnings;
  }

  <T> void put(Setting<T> key, T value, SettingSource source) {
    values.put(key.name(), value);
    sources.put(key.name(), source);
  }

  /**
   * Records that the operator set this key explicitly, so its value does not come from a default or
   * a preset.
   */
  void markExplicit(Setting<?> key) {
    explicit.add(key.name());
  }

  Set<String> explicit() {
    return Set.copyOf(explicit);
  }

  boolean has(Setting<?> key) {
    return values.containsKey(key.name());
  }

  // The unchecked cast is safe, because put() stores only values of the setting's type.
  @SuppressWarnings("unchecked")
  <T> T get(Setting<T> key) {
    return (T)
        Objects.requireNonNull(values.get(key.name()), () -> key.name() + " is not resolved yet");
  }

  SettingSource source(Setting<?> key) {
    return Objects.requireNonNull(sources.get(key.name()));
  }

  /** Formats the value of a setting as it would be written in the configuration file. */
  <T> String print(Setting<T> key) {
    return key.type().print().apply(get(key));
  }
}
