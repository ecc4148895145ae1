package io.quorate.server.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The settings among the environment variables. */
final class EnvironmentSettings {
  /**
   * Variables of ours that are no settings of a node: the command line's, the launcher's and the
   * test suite's.
   */
  static final Set<String> NOT_SETTINGS = Set.of("QUORATE_ENDPOINTS", "QUORATE_JVM_OPTS");

  /**
   * What Kubernetes and container links add for a service that is called quorate…; nobody typed
   * those.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "QUORATE_(\\w+_)?(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT_\\d+_(TCP|UDP)(_(PROTO|PORT|ADDR))?)");

  private EnvironmentSettings() {}

  /** Those that set something. A QUORATE_ variable that is none of ours is a problem. */
  static List<RawValue> read(Map<String, String> environment, List<String> problems) {
    Map<String, String> names = new HashMap<>();
    GuideAliases.names().forEach(name -> names.put(Setting.environmentName(name), name));
    GuideAliases.FIELDS.forEach(
        (field, name) -> names.put("REPLICATION_" + field.toUpperCase(Locale.ROOT), name));
    ObsoleteSettings.REASONS
        .keySet()
        .forEach(name -> names.put(Setting.environmentName(name), name));
    List<String> keys = SettingCatalog.ALL.stream().map(Setting::environmentName).toList();
    SettingCatalog.ALL.forEach(key -> names.put(key.environmentName(), key.name()));
    List<RawValue> given = new ArrayList<>();
    environment.entrySet().stream()
        .filter(variable -> !isServiceLink(variable.getKey(), variable.getValue()))
        .sorted(Map.Entry.comparingByKey())
        .forEach(
            variable -> {
              String name = variable.getKey();
              String key = names.get(name);
              if (key != null) {
                given.add(new RawValue(key, variable.getValue(), SettingSource.environment(name)));
              } else if (name.startsWith(Setting.ENVIRONMENT_PREFIX)
                  && !NOT_SETTINGS.contains(name)) {
                problems.add(
                    "%s: unknown environment variable%s"
                        .formatted(name, UnknownSettings.advice(name, keys)));
              }
            });
    return given;
  }

  private static boolean isServiceLink(String name, String value) {
    return SERVICE_LINK.matcher(name).matches()
        || (name.endsWith("_PORT") && (value.startsWith("tcp://") || value.startsWith("udp://")));
  }
}
