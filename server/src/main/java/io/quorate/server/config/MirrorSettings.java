package io.quorate.server.config;

import java.util.List;

/**
 * Defines the settings of mirrors and file-based replicas. {@link SettingCatalog} includes them
 * during its initialization, so this class must not refer to the catalog's settings.
 */
final class MirrorSettings {
  static final Setting<List<Address>> UPSTREAMS =
      constant(
          "mirror.upstreams",
          SettingTypes.ADDRESSES,
          List.of(),
          "The gRPC addresses (host:port) of the members or mirrors that this node follows, in"
              + " order of preference. Setting it makes the node a mirror, which serves reads but"
              + " is not a member of the cluster.");
  static final Setting<Boolean> FALLBACK =
      constant(
          "mirror.fallback",
          SettingTypes.BOOLEAN,
          true,
          "Whether a mirror whose upstreams are all unavailable may follow the nodes above them,"
              + " and then any member.");
  static final Setting<Long> LOG_RETENTION_BYTES =
      constant(
          "mirror.log_retention_bytes",
          SettingTypes.bytes(1L << 20, 64L << 30),
          256L << 20,
          "The size of the log that a mirror retains for its own restarts and for the mirrors that"
              + " follow it. A mirror that is further behind needs a full sync.");
  static final Setting<String> REPOSITORY =
      constant(
          "mirror.repository",
          SettingTypes.REPOSITORY,
          "",
          "The backup repository that this node serves: a directory or s3://BUCKET/PREFIX. Setting"
              + " it makes the node a file-based replica, which is read-only and does not contact"
              + " the cluster.");
  static final Setting<String> CLUSTER_ID =
      constant(
          "mirror.cluster_id",
          SettingTypes.LINE,
          "",
          "The ID of the cluster that a file-based replica serves, as `quorate backup list` shows"
              + " it. Needed only if mirror.repository has backups of several clusters.");

  static final List<Setting<?>> ALL =
      List.of(UPSTREAMS, FALLBACK, LOG_RETENTION_BYTES, REPOSITORY, CLUSTER_ID);

  private MirrorSettings() {}

  /** Returns whether the settings describe a mirror or a file-based replica. */
  static boolean isMirror(ResolvedSettings settings) {
    return (settings.has(UPSTREAMS) && !settings.get(UPSTREAMS).isEmpty())
        || (settings.has(REPOSITORY) && !settings.get(REPOSITORY).isEmpty());
  }

  static NodeConfig.Mirror of(ResolvedSettings settings) {
    return new NodeConfig.Mirror(
        settings.get(UPSTREAMS).stream().map(Address::toString).toList(),
        settings.get(FALLBACK),
        settings.get(LOG_RETENTION_BYTES),
        settings.get(REPOSITORY),
        settings.get(CLUSTER_ID));
  }

  private static <T> Setting<T> constant(
      String name, SettingType<T> type, T value, String description) {
    return new Setting<>(name, type, new SettingDefault.Constant<>(value), description);
  }
}
