package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;

import java.util.List;

/** The settings of mirrors and file-based replicas. */
public final class MirrorSettings {
  static final SettingGroup GROUP = new SettingGroup();

  static final Setting<List<Address>> UPSTREAMS =
      GROUP.constant(
          "mirror.upstreams",
          SettingTypes.ADDRESSES,
          List.of(),
          "The gRPC addresses (host:port) of the members or mirrors that this node follows, in"
              + " order of preference. Setting it makes the node a mirror, which serves reads but"
              + " is not a member of the cluster.");

  public static final Setting<Boolean> FALLBACK =
      GROUP.constant(
          "mirror.fallback",
          SettingTypes.BOOLEAN,
          true,
          "Whether a mirror whose upstreams are all unavailable may follow the nodes above them,"
              + " and then any member.");

  public static final Setting<Long> LOG_RETENTION_BYTES =
      GROUP.constant(
          "mirror.log_retention_bytes",
          bytes(MIB, 64 * GIB),
          256 * MIB,
          "The size of the log that a mirror retains for its own restarts and for the mirrors that"
              + " follow it. A mirror that is further behind needs a full sync.");

  public static final Setting<String> REPOSITORY =
      GROUP.constant(
          "mirror.repository",
          SettingTypes.REPOSITORY,
          "",
          "The backup repository that this node serves: a directory or s3://BUCKET/PREFIX. Setting"
              + " it makes the node a file-based replica, which is read-only and does not contact"
              + " the cluster.");

  public static final Setting<String> CLUSTER_ID =
      GROUP.constant(
          "mirror.cluster_id",
          SettingTypes.LINE,
          "",
          "The ID of the cluster that a file-based replica serves, as `quorate backup list` shows"
              + " it. Needed only if mirror.repository has backups of several clusters.");

  private MirrorSettings() {}

  /** Returns whether the settings describe a mirror or a file-based replica. */
  static boolean isMirror(ResolvedSettings settings) {
    return (settings.has(UPSTREAMS) && !settings.get(UPSTREAMS).isEmpty())
        || (settings.has(REPOSITORY) && !settings.get(REPOSITORY).isEmpty());
  }
}
