package io.quorate.server.config;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds the value and source of every setting. {@link SettingResolver} populates it, and it is not
 * modified afterward.
 */
final class ResolvedSettings {
  private record Entry(Object value, SettingSource source, boolean explicit) {}

  // An array rather than a map, because some settings are read for every request.
  private final @Nullable Entry[] entries = new Entry[SettingCatalog.ALL.size()];
  private final List<String> warnings;

  ResolvedSettings(List<String> warnings) {
    this.warnings = warnings;
  }

  /** Returns the warnings about settings that have no effect. */
  List<String> warnings() {
    return warnings;
  }

  <T> void putExplicit(Setting<T> key, T value, SettingSource source) {
    entries[key.index] = new Entry(value, source, true);
  }

  <T> void putDefault(Setting<T> key, T value, SettingSource source) {
    entries[key.index] = new Entry(value, source, false);
  }

  /** Returns whether the setting has been resolved to a valid value. */
  boolean has(Setting<?> key) {
    return entries[key.index] != null;
  }

  // The unchecked cast is safe, because only values of the setting's type are stored.
  @SuppressWarnings("unchecked")
  <T> T get(Setting<T> key) {
    return (T) entry(key).value();
  }

  SettingSource source(Setting<?> key) {
    return entry(key).source();
  }

  /** Returns whether the operator has set the value, as opposed to a default or a preset. */
  boolean isExplicit(Setting<?> key) {
    return entry(key).explicit();
  }

  /** Formats the value of a setting as it would be written in the configuration file. */
  <T> String print(Setting<T> key) {
    return key.type().print().apply(get(key));
  }

  private Entry entry(Setting<?> key) {
    return Objects.requireNonNull(entries[key.index], key.name());
  }
}
