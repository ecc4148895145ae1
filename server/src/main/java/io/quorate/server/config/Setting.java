package io.quorate.server.config;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;

/** The definition of one setting, and the key with which {@link NodeConfig#get} reads its value. */
public final class Setting<T> {
  static final String ENVIRONMENT_PREFIX = "QUORATE_";

  private static final AtomicInteger NEXT_INDEX = new AtomicInteger();

  /** The position of this setting's value in {@link ResolvedSettings}. */
  final int index = NEXT_INDEX.getAndIncrement();

  private final String name;
  private final SettingType<T> type;
  private final SettingDefault<T> defaultValue;
  private final String description;

  Setting(String name, SettingType<T> type, SettingDefault<T> defaultValue, String description) {
    this.name = name;
    this.type = type;
    this.defaultValue = defaultValue;
    this.description = description;
  }

  /** Returns the dotted key, as used in the file and with {@code --set}. */
  public String name() {
    return name;
  }

  SettingType<T> type() {
    return type;
  }

  SettingDefault<T> defaultValue() {
    return defaultValue;
  }

  /** Returns the text for the configuration reference and {@code quorate config explain}. */
  String description() {
    return description;
  }

  /**
   * Returns the name of the setting's environment variable, such as {@code QUORATE_NODE_DATA_DIR}
   * for {@code node.data_dir}.
   */
  String environmentName() {
    return environmentName(name);
  }

  static String environmentName(String name) {
    return ENVIRONMENT_PREFIX + name.toUpperCase(Locale.ROOT).replace('.', '_');
  }
}
