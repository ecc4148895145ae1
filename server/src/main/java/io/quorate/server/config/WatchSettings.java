package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.count;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;

import java.time.Duration;
import java.util.List;

/** The settings of watches and of the change log that they read. */
public final class WatchSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Integer> MAX_PER_CONNECTION =
      GROUP.declare(
          "watch.max_per_connection",
          integer(1, 1_000_000),
          limit(2_000, 500_000),
          "The maximum number of open watches on one connection. Further watches are rejected with"
              + " OVERLOADED. Native watches also count toward the 10,000 calls of a connection.");

  public static final Setting<Integer> MAX_PER_CLIENT =
      GROUP.declare(
          "watch.max_per_client",
          integer(1, 1_000_000),
          limit(5_000, 500_000),
          "The maximum number of open watches that this node allows each user or, without"
              + " authentication, each IP address. A watch counts once more for every 4 KiB of its"
              + " keys.");

  public static final Setting<Integer> MAX_PER_NODE =
      GROUP.declare(
          "watch.max_per_node",
          integer(1, 1_000_000),
          limit(20_000, 1_000_000),
          "The maximum number of open watches on this node. A node allows at most one for each"
              + " 32KiB of heap. A watch counts once more for each 4KiB of its keys.");

  public static final Setting<Boolean> PREVIOUS_VALUES =
      GROUP.declare(
          "watch.previous_values",
          SettingTypes.BOOLEAN,
          SettingDefault.Derived.sameAs(EtcdSettings.ENABLED),
          "Whether the change log keeps the previous value of each changed key, which watches with"
              + " previous values and reads at a past revision require. Every overwrite and delete"
              + " then reads the old value, and copies it to the change log.");

  public static final Setting<Long> CHANGE_LOG_OPERATIONS =
      GROUP.constant(
          "change_log.operations",
          count(1_000, 1_000_000_000),
          1_000_000L,
          "The maximum number of changes in the change log. Each changed key or document is one"
              + " change. A watch that falls behind any change_log limit, or resumes from an older"
              + " cursor, fails with CURSOR_EXPIRED.");

  public static final Setting<Long> CHANGE_LOG_BYTES =
      GROUP.constant(
          "change_log.bytes",
          bytes(MIB, 1024 * GIB),
          GIB,
          "The maximum total size of the change log, which contains the written values and metadata"
              + " but no vectors. While most disks are full, at most 5 seconds and 32MiB of"
              + " changes are retained.");

  public static final Setting<Duration> CHANGE_LOG_AGE =
      GROUP.constant(
          "change_log.age",
          duration(ofMinutes(1), ofDays(365)),
          ofDays(7),
          "The maximum age of the changes in the change log. A watch cursor stays valid for longer"
              + " if no later change has been removed. With etcd.enabled, the changes of the"
              + " current revision do not expire.");

  private WatchSettings() {}

  /** etcd has no limit on watches, so with its API only the heap limits them by default. */
  private static SettingDefault<Integer> limit(int usual, int withEtcd) {
    return new SettingDefault.Derived<>(
        List.of(EtcdSettings.ENABLED),
        "etcd.enabled: %d with it, and %d without".formatted(withEtcd, usual),
        settings -> settings.get(EtcdSettings.ENABLED) ? withEtcd : usual);
  }
}
