package io.quorate.server.config;

import io.quorate.command.Limits;
import java.time.Duration;

/** The settings of the etcd-compatible API. */
public final class EtcdSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Boolean> ENABLED =
      GROUP.constant(
          "etcd.enabled",
          SettingTypes.BOOLEAN,
          false,
          "Whether to serve etcd's v3 API on listen.etcd_port. Requires consensus mode. Set"
              + " it on every member: a node serves the API only while the leader has the setting"
              + " too.");

  public static final Setting<Duration> PROGRESS_NOTIFY_INTERVAL =
      GROUP.constant(
          "etcd.progress_notify_interval",
          SettingTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
          Duration.ofMinutes(10),
          "How long an etcd watch with progress_notify may be idle before it receives the current"
              + " revision. A shorter interval lets such a watch resume on a cluster whose change"
              + " log is trimmed quickly.");

  public static final Setting<Integer> MAX_TXN_OPS =
      GROUP.constant(
          "etcd.max_txn_ops",
          SettingTypes.integer(1, Limits.TRANSACTION_OPERATIONS),
          128,
          "The maximum number of comparisons in an etcd transaction, and of operations in each of"
              + " its branches, like etcd's --max-txn-ops. A transaction has at most 16,384 in"
              + " all.");

  public static final Setting<Integer> MAX_REQUEST_BYTES =
      GROUP.constant(
          "etcd.max_request_bytes",
          SettingTypes.size(1024, 3 << 20),
          1536 << 10,
          "The maximum size of an etcd write, like etcd's --max-request-bytes. Each value is also"
              + " subject to limits.value_bytes.");

  /** The reason that is given whenever the API and another replication mode are combined. */
  public static final String NEEDS_CONSENSUS =
      "etcd's API requires consensus mode, because its clients assume that a failover never loses"
          + " a write or a lock";

  private EtcdSettings() {}
}
