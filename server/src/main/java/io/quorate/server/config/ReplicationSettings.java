package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.count;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;
import static io.quorate.server.config.SettingTypes.oneOf;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.quorate.command.Limits;
import java.time.Duration;
import java.util.Optional;

/** The settings of the replication modes, of replicas and of consistency checks. */
public final class ReplicationSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<ReplicationRole> ROLE =
      GROUP.constant(
          "replication.role",
          oneOf(ReplicationRole.class),
          ReplicationRole.NONE,
          "The role of the node at its first start. A primary bootstraps a new cluster, a replica"
              + " joins one, and a witness joins one to vote without storing data. On later starts,"
              + " the data directory determines the role.");

  static final Setting<Optional<Address>> PRIMARY_ADDRESS =
      GROUP.constant(
          "replication.primary_address",
          SettingTypes.ADDRESS,
          Optional.empty(),
          "The gRPC address (host:port) of the primary or any other member, through which a replica"
              + " or witness discovers the cluster.");

  public static final Setting<Boolean> AUTO_FAILOVER =
      GROUP.constant(
          "replication.auto_failover",
          SettingTypes.BOOLEAN,
          false,
          "Whether replicas vote and elect a new primary automatically. Applies at the first start;"
              + " afterward, change it with `quorate replication auto-failover`.");

  public static final Setting<String> ON_PROMOTION =
      GROUP.constant(
          "replication.on_promotion",
          SettingTypes.COMMAND,
          "",
          "A shell command that the node runs once it is the leader and can commit writes, with"
              + " QUORATE_NODE, QUORATE_ADDRESS, QUORATE_EPOCH and QUORATE_TERM in its environment."
              + " The command may run more than once, and is killed after 30 s or when the node"
              + " loses leadership.");

  public static final Setting<String> ON_DEMOTION =
      GROUP.constant(
          "replication.on_demotion",
          SettingTypes.COMMAND,
          "",
          "A shell command that the node runs when it loses leadership, with the same environment"
              + " and timeout as replication.on_promotion.");

  public static final Setting<ReplicationMode> MODE =
      GROUP.byRole(
          "replication.mode",
          oneOf(ReplicationMode.class),
          new SettingDefault.Constant<>(ReplicationMode.CONSENSUS),
          new SettingDefault.Constant<>(ReplicationMode.SEMI_SYNC),
          "How writes are replicated. In consensus mode, a write needs a majority of the voters. In"
              + " the other modes, a primary waits for no replica (async), one replica (semi-sync)"
              + " or replication.sync_quorum replicas (sync). With automatic failover, or after the"
              + " first promotion, only `quorate replication mode` changes the mode.");

  public static final Setting<Integer> SYNC_QUORUM =
      GROUP.constant(
          "replication.sync_quorum",
          integer(1, 30),
          1,
          "The number of replicas that must store a write before it is acknowledged in sync mode.");

  public static final Setting<Boolean> FORWARD_WRITES =
      GROUP.constant(
          "replication.forward_writes",
          SettingTypes.BOOLEAN,
          false,
          "Whether a replica forwards writes to the primary. If false, it rejects them with an"
              + " error that identifies the primary.");

  public static final Setting<Duration> LAG_THRESHOLD =
      GROUP.constant(
          "replication.lag_threshold",
          duration(ofMillis(10), ofHours(24)),
          ofSeconds(1),
          "The replication lag, as a duration, above which a replica is reported as lagging.");

  public static final Setting<Duration> MAX_LAG =
      GROUP.constant(
          "replication.max_lag",
          duration(ofMillis(10), ofDays(365)),
          ofSeconds(10),
          "The replication lag, as a duration, above which a replica receives no reads until it has"
              + " caught up.");

  public static final Setting<Boolean> COMPRESSION =
      GROUP.constant(
          "replication.compression",
          SettingTypes.BOOLEAN,
          false,
          "Whether to compress log entries sent to replicas. This saves bandwidth on slow networks"
              + " at the cost of CPU time.");

  public static final Setting<Duration> REPLICA_TIMEOUT =
      GROUP.constant(
          "replication.replica_timeout",
          duration(ofMillis(100), ofDays(365)),
          ofSeconds(60),
          "How long a replica with an open connection may be unresponsive before it is reported as"
              + " disconnected. A broken connection is reported immediately.");

  public static final Setting<Duration> HEARTBEAT_INTERVAL =
      GROUP.constant(
          "replication.heartbeat_interval",
          duration(ofMillis(10), ofHours(1)),
          ofSeconds(1),
          "How often a replica reports its position to the primary while there are no writes."
              + " Elections use raft.heartbeat_interval instead.");

  static final Setting<Duration> SYNC_INTERVAL =
      GROUP.declare(
          "replication.sync_interval",
          duration(ofMillis(5), ofHours(24)),
          SettingDefault.Derived.sameAs(ElectionSettings.HEARTBEAT_INTERVAL),
          "The longest time for which the leader leaves a member without an update. Writes are sent"
              + " without waiting for it, so this only shortens raft.heartbeat_interval and never"
              + " delays replication.");

  public static final Setting<Duration> RECONNECT_DELAY =
      GROUP.constant(
          "replication.reconnect_delay",
          duration(ofMillis(10), ofHours(1)),
          ofMillis(300),
          "The delay between attempts to connect to an unreachable node. A request that needs the"
              + " connection skips the delay.");

  public static final Setting<Integer> BATCH_SIZE =
      GROUP.constant(
          "replication.batch_size",
          integer(1, Limits.ENTRY_COMMANDS),
          512,
          "The maximum number of writes that the leader combines into one log entry, which is the"
              + " unit of replication. An entry also holds at most 1 MiB of writes, and a write"
              + " never waits for a batch to fill.");

  public static final Setting<Long> LOG_SIZE =
      GROUP.byRole(
          "replication.log_size",
          count(1_000, 1_000_000_000),
          new SettingDefault.Constant<>(1_000_000_000L),
          new SettingDefault.Constant<>(1_000_000L),
          "The maximum number of operations retained in the log for offline or lagging nodes,"
              + " within the limits of raft.log_retention_bytes and raft.log_retention_time. A node"
              + " that is further behind downloads a snapshot.");

  public static final Setting<Duration> CORRUPT_CHECK_INTERVAL =
      GROUP.constant(
          "replication.corrupt_check_interval",
          duration(ofSeconds(1), ofDays(1)),
          ofMinutes(1),
          "How often members compare the digests of their data while it is changing. A member whose"
              + " digest differs from the majority halts.");

  public static final Setting<Duration> SCRUB_INTERVAL =
      GROUP.constant(
          "scrub.interval",
          duration(Duration.ZERO, ofDays(365)),
          ofDays(7),
          "How often all data on the members' disks is compared, as by `quorate scrub`. 0s disables"
              + " scheduled scrubs.");

  public static final Setting<Long> SNAPSHOT_RATE =
      GROUP.constant(
          "snapshot.rate_bytes_per_second",
          bytes(0, 1024 * GIB),
          0L,
          "The rate limit for sending snapshots to other nodes, in bytes per second. 0 means no"
              + " limit.");

  private ReplicationSettings() {}
}
