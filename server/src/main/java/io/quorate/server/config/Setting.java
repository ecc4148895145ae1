package io.quorate.server.config;

import java.util.Locale;

/**
 * The definition of one configuration setting.
 *
 * @param name the dotted key, as used in the file and with {@code --set}
 * @param description the description shown in the configuration reference and by {@code quorate
 *     config explain}
 */
public record Setting<T>(
    String name, SettingType<T> type, SettingDefault<T> defaultValue, String description) {
  static final String ENVIRONMENT_PREFIX = "QUORATE_";

  /**
   * Returns the name of the setting's environment variable, such as {@code QUORATE_NODE_DATA_DIR}
   * for {@code node.data_dir}.
   */
  public String environmentName() {
    return environmentName(name);
  }

  static String environmentName(String name) {
    return ENVIRONMENT_PREFIX + name.toUpperCase(Locale.ROOT).replace('.', '_');
  }
}
