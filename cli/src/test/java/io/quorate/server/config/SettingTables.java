package io.quorate.server.config;

import java.util.Collection;
import java.util.List;

/**
 * Provides the rows of docs/reference/configuration.md. This class is in the server's package
 * because the catalog of settings is not public.
 */
public final class SettingTables {
  private SettingTables() {}

  /** Returns the key, default, allowed values and description of every setting. */
  public static List<List<String>> settings() {
    return SettingCatalog.ALL.stream().map(SettingTables::row).toList();
  }

  /**
   * Returns the alternative setting names that are accepted so that configuration examples written
   * for other products also work.
   */
  public static Collection<String> aliases() {
    return CompatibilityAliases.names();
  }

  /** Returns the settings that should be equal, grouped by the nodes that apply them. */
  public static List<List<String>> shared() {
    return List.of(
        List.of("Only the leader or primary", names(SharedSettings.LEADER)),
        List.of("Each member with data", names(SharedSettings.DATA_MEMBERS)),
        List.of("Each member, including witnesses", names(SharedSettings.ALL_MEMBERS)));
  }

  private static String names(List<Setting<?>> keys) {
    return String.join(", ", keys.stream().map(key -> "`" + key.name() + "`").toList());
  }

  private static <T> List<String> row(Setting<T> key) {
    return List.of(
        "`" + key.name() + "`",
        key.equals(NodeSettings.MEMORY_BUDGET)
            ? "detected"
            : formatDefault(key, key.defaultValue()),
        key.type().expected().replaceFirst(" such as \\w+ \\(units .*", ""),
        key.description());
  }

  private static <T> String formatDefault(Setting<T> key, SettingDefault<T> defaultValue) {
    return switch (defaultValue) {
      case SettingDefault.Required<T> _ -> "required";
      case SettingDefault.Constant<T>(T value) -> print(key, value);
      case SettingDefault.ByPreset<T>(T lan, T wan, T ci) ->
          print(key, lan)
              + (wan.equals(lan) ? "" : "; wan: " + print(key, wan))
              + (ci.equals(lan) ? "" : "; ci: " + print(key, ci));
      case SettingDefault.ByBudget<T> share ->
          "from memory.budget; without a budget: " + formatDefault(key, share.withoutBudget());
      case SettingDefault.ByRole<T>(SettingDefault<T> without, SettingDefault<T> with, _) ->
          formatDefault(key, without) + "; with a role: " + formatDefault(key, with);
      case SettingDefault.Derived<T> derived -> "from " + derived.description();
    };
  }

  private static <T> String print(Setting<T> key, T value) {
    String text = key.type().print().apply(value);
    return text.isEmpty() ? "empty" : "`" + text + "`";
  }
}
