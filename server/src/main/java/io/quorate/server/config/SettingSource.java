package io.quorate.server.config;

import java.nio.file.Path;
import java.util.Locale;

/**
 * The origin of a setting's value as shown to users, such as {@code n1.yaml:3}, {@code
 * QUORATE_PRESET}, {@code --set preset} or {@code preset lan}.
 */
record SettingSource(String text) {
  static final SettingSource DEFAULT = new SettingSource("default");
  static final SettingSource DEVELOPMENT = new SettingSource("development mode");

  static SettingSource flag(String key) {
    return new SettingSource("--set " + key);
  }

  static SettingSource environment(String variable) {
    return new SettingSource(variable);
  }

  static SettingSource file(Path file, int line) {
    return new SettingSource(file + ":" + line);
  }

  static SettingSource preset(Preset preset) {
    return new SettingSource("preset " + preset.name().toLowerCase(Locale.ROOT));
  }

  @Override
  public String toString() {
    return text;
  }
}
