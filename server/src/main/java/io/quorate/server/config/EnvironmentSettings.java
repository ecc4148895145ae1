package io.quorate.server.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Extracts settings from environment variables. */
final class EnvironmentSettings {
  /**
   * The {@code QUORATE_} variables that configure the CLI, the launcher or the tests rather than a
   * node.
   */
  static final Set<String> NOT_SETTINGS =
      Set.of(
          "QUORATE_ENDPOINTS",
          "QUORATE_REGION",
          "QUORATE_FENCING_TOKEN",
          "QUORATE_JVM_OPTS",
          "QUORATE_CACERT",
          "QUORATE_CLIENT_CERT",
          "QUORATE_CLIENT_KEY",
          "QUORATE_TOKEN_FILE");

  /**
   * Matches the variables that Kubernetes and container links inject for a service whose name
   * starts with "quorate". These are ignored.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "QUORATE_(\\w+_)?(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT_\\d+_(TCP|UDP)(_(PROTO|PORT|ADDR))?)");

  private EnvironmentSettings() {}

  /**
   * Returns the settings in the environment. Adds a problem for each unknown {@code QUORATE_}
   * variable.
   */
  static List<RawSettingValue> read(Map<String, String> environment, List<String> problems) {
    Map<String, String> names = new HashMap<>();
    CompatibilityAliases.names().forEach(name -> names.put(Setting.environmentName(name), name));
    CompatibilityAliases.FIELDS.forEach(
        (field, name) -> names.put("REPLICATION_" + field.toUpperCase(Locale.ROOT), name));
    List<String> keys = SettingCatalog.ALL.stream().map(Setting::environmentName).toList();
    SettingCatalog.ALL.forEach(key -> names.put(key.environmentName(), key.name()));
    List<RawSettingValue> given = new ArrayList<>();
    environment.entrySet().stream()
        .filter(variable -> !isServiceLink(variable.getKey(), variable.getValue()))
        .sorted(Map.Entry.comparingByKey())
        .forEach(variable -> {
          String name = variable.getKey();
          String key = names.get(name);
          if (key != null) {
            given.add(
                new RawSettingValue(key, variable.getValue(), SettingSource.environment(name)));
          } else if (name.startsWith(Setting.ENVIRONMENT_PREFIX) && !NOT_SETTINGS.contains(name)) {
            problems.add(
                "%s: unknown environment variable%s"
                    .formatted(name, SettingCatalog.advice(name, keys)));
          }
        });
    return given;
  }

  private static boolean isServiceLink(String name, String value) {
    return SERVICE_LINK.matcher(name).matches()
        || (name.endsWith("_PORT") && (value.startsWith("tcp://") || value.startsWith("udp://")));
  }
}
