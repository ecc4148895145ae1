package io.quorate.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Declares the settings of one feature, and remembers them in the order in which they are
 * displayed. A group is filled while its class, such as {@link WatchSettings}, is initialized.
 */
final class SettingGroup {
  private final List<Setting<?>> settings = new ArrayList<>();

  List<Setting<?>> settings() {
    return List.copyOf(settings);
  }

  <T> Setting<T> declare(
      String name, SettingType<T> type, SettingDefault<T> defaultValue, String description) {
    Setting<T> key = new Setting<>(name, type, defaultValue, description);
    settings.add(key);
    return key;
  }

  <T> Setting<T> constant(String name, SettingType<T> type, T value, String description) {
    return declare(name, type, new SettingDefault.Constant<>(value), description);
  }

  <T> Setting<T> byPreset(
      String name, SettingType<T> type, T lan, T wan, T ci, String description) {
    return declare(name, type, new SettingDefault.ByPreset<>(lan, wan, ci), description);
  }

  /** Declares a size that follows the memory budget, or the preset if there is no budget. */
  Setting<Long> byBudget(
      String name,
      BiFunction<Long, Long, Long> share,
      SettingType<Long> type,
      long lan,
      long wan,
      long ci,
      String description) {
    var byPreset = new SettingDefault.ByPreset<>(lan, wan, ci);
    return declare(name, type, new SettingDefault.ByBudget<>(byPreset, share), description);
  }

  /** Declares a setting whose default depends on whether {@code replication.role} is set. */
  <T> Setting<T> byRole(
      String name,
      SettingType<T> type,
      SettingDefault<T> withoutRole,
      SettingDefault<T> withRole,
      String description) {
    return declare(
        name, type, new SettingDefault.ByRole<>(withoutRole, withRole, false), description);
  }

  /** Declares a setting like {@link #byRole}, for which a mirror has the default of a replica. */
  <T> Setting<T> byRoleOrMirror(
      String name,
      SettingType<T> type,
      SettingDefault<T> withoutRole,
      SettingDefault<T> withRole,
      String description) {
    return declare(
        name, type, new SettingDefault.ByRole<>(withoutRole, withRole, true), description);
  }
}
