package io.quorate.server.config;

import java.util.List;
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
              BackupSettings.GROUP,
              EmbedderSettings.GROUP,
              SecuritySettings.GROUP,
              MonitoringSettings.GROUP)
          .flatMap(group -> group.settings().stream())
          .toList();

  private SettingCatalog() {}
}
