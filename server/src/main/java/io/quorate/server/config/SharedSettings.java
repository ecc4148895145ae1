package io.quorate.server.config;

import java.util.List;
import java.util.stream.Stream;

/**
 * Lists the settings that should be equal on all members. Their values appear in the status, so
 * paths, URLs and commands must not be listed.
 */
public final class SharedSettings {
  /** The settings of which only the leader's value is in effect. */
  static final List<Setting<?>> LEADER =
      List.of(
          NodeSettings.REPLACE_AFTER,
          ReplicationSettings.COMPRESSION,
          ReplicationSettings.BATCH_SIZE,
          ReplicationSettings.SCRUB_INTERVAL,
          RequestSettings.VALUE_BYTES,
          RequestSettings.MAX_QUEUE_OPERATIONS,
          RequestSettings.MAX_QUEUE_BYTES,
          RequestSettings.SESSION_TTL,
          WatchSettings.PREVIOUS_VALUES,
          WatchSettings.CHANGE_LOG_OPERATIONS,
          WatchSettings.CHANGE_LOG_BYTES,
          WatchSettings.CHANGE_LOG_AGE,
          BackupSettings.ARCHIVE_INTERVAL);

  /** The settings that each member with data applies. */
  static final List<Setting<?>> DATA_MEMBERS =
      List.of(
          ReplicationSettings.LAG_THRESHOLD,
          ReplicationSettings.MAX_LAG,
          ReplicationSettings.REPLICA_TIMEOUT,
          ReplicationSettings.CORRUPT_CHECK_INTERVAL,
          RequestSettings.MESSAGE_BYTES,
          EtcdSettings.ENABLED,
          BackupSettings.INTERVAL,
          BackupSettings.RETENTION,
          BackupSettings.ARCHIVE);

  /** The settings that witnesses apply too. */
  static final List<Setting<?>> ALL_MEMBERS =
      List.of(
          ElectionSettings.TIMEOUT_MIN,
          ElectionSettings.TIMEOUT_MAX,
          ElectionSettings.TIMEOUT_LIMIT,
          ElectionSettings.HEARTBEAT_INTERVAL,
          ElectionSettings.FAST_FAILOVER,
          SecuritySettings.TLS_CLIENT_CERT_AUTH);

  private SharedSettings() {}

  /** Returns a member's shared settings as {@code key=value}. */
  public static List<String> of(NodeConfig config, boolean witness) {
    return (witness ? Stream.of(ALL_MEMBERS) : Stream.of(LEADER, DATA_MEMBERS, ALL_MEMBERS))
        .flatMap(List::stream)
        .map(key -> key.name() + "=" + config.print(key))
        .toList();
  }

  public static boolean isLeaderOnly(String key) {
    return LEADER.stream().anyMatch(setting -> setting.name().equals(key));
  }
}
