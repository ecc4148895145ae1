package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.time.Duration;

/** The settings of scheduled backups and of the continuous archive. */
public final class BackupSettings {
  /** The default rate limit of manual and scheduled backups. */
  public static final int DEFAULT_MIB_PER_SECOND = 64;

  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<String> REPOSITORY =
      GROUP.constant(
          "backup.repository",
          SettingTypes.REPOSITORY,
          "",
          "The repository for scheduled backups: a directory or s3://BUCKET/PREFIX. Scheduled"
              + " backups start once the repository exists. Any node may create a backup, so all"
              + " nodes need access to it.");

  public static final Setting<Boolean> SHARED_REPOSITORY =
      GROUP.constant(
          "backup.shared_repository",
          SettingTypes.BOOLEAN,
          false,
          "Whether the nodes write to backup.repository even if it belongs to an unrelated cluster."
              + " Restores from such a repository need --cluster-id.");

  public static final Setting<Duration> INTERVAL =
      GROUP.constant(
          "backup.interval",
          duration(ofMinutes(1), ofDays(365)),
          ofHours(24),
          "The interval between scheduled backups. A backup starts when the newest one reaches this"
              + " age.");

  public static final Setting<Integer> RETENTION =
      GROUP.constant(
          "backup.retention",
          integer(0, 1_000_000),
          7,
          "The number of scheduled backups to retain. Manual backups are never deleted. 0 disables"
              + " pruning.");

  public static final Setting<Long> RATE =
      GROUP.constant(
          "backup.rate_bytes_per_second",
          bytes(0, 1024 * GIB)
              .where("0, or a size from 1MiB to 1TiB", rate -> rate == 0 || rate >= MIB),
          DEFAULT_MIB_PER_SECOND * MIB,
          "The rate limit for copying, storing and verifying a scheduled backup, in bytes per"
              + " second. 0 means no limit.");

  public static final Setting<String> KEY_FILE =
      GROUP.constant(
          "backup.key_file",
          SettingTypes.LINE,
          "",
          "The file that contains the backup encryption key as 64 hexadecimal digits. If empty,"
              + " backups are not encrypted.");

  public static final Setting<String> PING_URL =
      GROUP.constant(
          "backup.ping_url",
          SettingTypes.HTTP_URL,
          "",
          "An HTTP or HTTPS URL that is requested after each successful backup, so that a monitor"
              + " can raise an alert when the requests stop.");

  public static final Setting<Boolean> ARCHIVE =
      GROUP.constant(
          "backup.archive",
          SettingTypes.BOOLEAN,
          false,
          "Whether the leader continuously archives the log to backup.repository, so that the"
              + " cluster can be restored to any point in time. Set it on all nodes.");

  public static final Setting<Duration> ARCHIVE_INTERVAL =
      GROUP.constant(
          "backup.archive_interval",
          duration(ofMillis(100), ofHours(1)),
          ofSeconds(1),
          "How often new log entries are archived. If all nodes are lost, a restore lacks about"
              + " this much time of writes.");

  private BackupSettings() {}
}
