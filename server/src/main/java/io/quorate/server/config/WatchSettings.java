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

/** The settings of watches and of the change log that they read. */
public final class WatchSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Integer> MAX_PER_CONNECTION =
      GROUP.constant(
          "watch.max_per_connection",
          integer(1, 9_000),
          2_000,
          "The maximum number of open watches on one connection. Further watches are rejected"
              + " with OVERLOADED.");

  public static final Setting<Integer> MAX_PER_CLIENT =
      GROUP.constant(
          "watch.max_per_client",
          integer(1, 1_000_000),
          5_000,
          "The maximum number of open watches that this node allows each user or, without"
              + " authentication, each IP address.");

  public static final Setting<Integer> MAX_PER_NODE =
      GROUP.constant(
          "watch.max_per_node",
          integer(1, 1_000_000),
          20_000,
          "The maximum number of open watches on this node. A node allows at most one for each"
              + " 32KiB of heap.");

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
}
