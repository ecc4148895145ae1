package io.quorate.server.config;

import io.quorate.text.SpellingSuggestions;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the settings of all features, in the order in which they are displayed. */
final class SettingCatalog {
  static final List<Setting<?>> ALL =
      Stream.of(
              NodeSettings.GROUP,
              NetworkSettings.GROUP,
              ReplicationSettings.GROUP,
              MirrorSettings.GROUP,
              ElectionSettings.GROUP,
              StorageSettings.GROUP,
              RequestSettings.GROUP,
              WatchSettings.GROUP,
              EtcdSettings.GROUP,
              BackupSettings.GROUP,
              EmbedderSettings.GROUP,
              SecuritySettings.GROUP,
              MonitoringSettings.GROUP)
          .flatMap(group -> group.settings().stream())
          .toList();

  private static final Pattern TLS = Pattern.compile("(?i)(^|[._])(m?tls|ssl)([._]|$)");

  private SettingCatalog() {}

  /**
   * Returns a hint to append to an "unknown setting" error, such as the closest known name, or an
   * empty string if there is no hint.
   */
  static String advice(String name, Collection<String> known) {
    return SpellingSuggestions.closest(name, known)
        .map(near -> "; did you mean " + near + "?")
        .orElse(
            TLS.matcher(name).find()
                ? "; TLS is configured with tls.cert_path, tls.key_path and tls.ca_path"
                : "");
  }
}
