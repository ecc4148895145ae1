package io.quorate.server.config;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The value of every key and where it came from. Filled by {@link SettingResolver}, not changed
 * afterwards.
 */
final class ResolvedSettings {
  // By name: a record's own hash costs the start 7 ms, in which the JVM makes it.
  private final Map<String, Object> values = new HashMap<>();
  private final Map<String, SettingSource> sources = new HashMap<>();
  private final Set<String> explicit = new HashSet<>();

  private final List<String> ineffective;

  /**
   * @param ineffective what was set and has no effect in this version, in words
   */
  ResolvedSettings(List<String> ineffective) {
    this.ineffective = ineffective;
  }

  List<String> ineffective() {
    return ineffective;
  }

  <T> void put(Setting<T> key, T value, SettingSource source) {
    values.put(key.name(), value);
    sources.put(key.name(), source);
  }

  /** Records that the operator has set the key, as opposed to a default or a preset. */
  void markExplicit(Setting<?> key) {
    explicit.add(key.name());
  }

  Set<String> explicit() {
    return Set.copyOf(explicit);
  }

  boolean has(Setting<?> key) {
    return values.containsKey(key.name());
  }

  @SuppressWarnings("unchecked") // put() is the only writer and pairs the types
  <T> T get(Setting<T> key) {
    return (T)
        Objects.requireNonNull(values.get(key.name()), () -> key.name() + " is not resolved yet");
  }

  SettingSource source(Setting<?> key) {
    return Objects.requireNonNull(sources.get(key.name()));
  }

  /** As one would write it into a file. */
  <T> String print(Setting<T> key) {
    return key.type().print().apply(get(key));
  }
}
