package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.count;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.integer;

import io.quorate.command.Limits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Defines all settings, in the order in which they are resolved and displayed. A setting whose
 * default is derived from another must come after it. To add a setting, add a constant here or in
 * {@link SecuritySettings}, add a component to {@link NodeConfig}, and regenerate the reference
 * with {@code ReferenceDocsTest}.
 */
final class SettingCatalog {
  private static final List<Setting<?>> DECLARED = new ArrayList<>();

  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  // Node identity and network addresses.

  static final Setting<String> CLUSTER =
      constant(
          "cluster",
          SettingTypes.NAME,
          "quorate",
          "The name of the cluster. Nodes with a different cluster name are rejected.");
  static final Setting<ReplicationRole> REPLICATION_ROLE =
      constant(
          "replication.role",
          SettingTypes.oneOf(ReplicationRole.class),
          ReplicationRole.NONE,
          "The role of the node at its first start. A primary bootstraps a new cluster, a replica"
              + " joins one, and a witness joins one to vote without storing data. On later starts,"
              + " the data directory determines the role.");
  static final Setting<Optional<Address>> PRIMARY_ADDRESS =
      constant(
          "replication.primary_address",
          SettingTypes.ADDRESS,
          Optional.empty(),
          "The gRPC address (host:port) of the primary or any other member, through which a replica"
              + " or witness discovers the cluster.");
  static final Setting<Boolean> AUTO_FAILOVER =
      constant(
          "replication.auto_failover",
          SettingTypes.BOOLEAN,
          false,
          "Whether replicas vote and elect a new primary automatically. Applies at the first start;"
              + " afterward, change it with `quorate replication auto-failover`.");
  static final Setting<String> ON_PROMOTION =
      constant(
          "replication.on_promotion",
          SettingTypes.COMMAND,
          "",
          "A shell command that the node runs once it is the leader and can commit writes, with"
              + " QUORATE_NODE, QUORATE_ADDRESS, QUORATE_EPOCH and QUORATE_TERM in its environment."
              + " The command may run more than once, and is killed after 30 s or when the node"
              + " loses leadership.");
  static final Setting<String> ON_DEMOTION =
      constant(
          "replication.on_demotion",
          SettingTypes.COMMAND,
          "",
          "A shell command that the node runs when it loses leadership, with the same environment"
              + " and timeout as replication.on_promotion.");

  static {
    DECLARED.addAll(MirrorSettings.ALL);
  }

  static final Setting<Boolean> INSECURE =
      constant(
          "insecure",
          SettingTypes.BOOLEAN,
          false,
          "Whether to allow unencrypted connections on addresses that other machines can reach."
              + " Such an address needs this setting unless tls.mode is require.");
  static final Setting<String> LISTEN_HOST =
      byRole(
          "listen.host",
          SettingTypes.HOST,
          new SettingDefault.Constant<>(HostNames.LOOPBACK),
          new SettingDefault.Derived<>(
              List.of(PRIMARY_ADDRESS, MirrorSettings.UPSTREAMS),
              PRIMARY_ADDRESS.name() + " or " + MirrorSettings.UPSTREAMS.name(),
              settings -> HostNames.defaultListenHost(firstContact(settings))),
          "The address on which the gRPC, Raft and HTTP servers listen.");
  static final Setting<Integer> LISTEN_BASE_PORT =
      constant(
          "listen.base_port",
          integer(1, 65_533),
          7400,
          "The first of three consecutive ports, which are the defaults for gRPC, Raft and HTTP.");
  static final Setting<Integer> LISTEN_GRPC_PORT =
      port("grpc", 0, "The port for gRPC requests from clients and other nodes.");
  static final Setting<Integer> LISTEN_RAFT_PORT =
      port("raft", 1, "The port for Raft traffic between nodes.");
  static final Setting<Integer> LISTEN_HTTP_PORT =
      port("http", 2, "The port of the HTTP API for keys, health checks, metrics and status.");
  static final Setting<List<String>> LISTEN_HTTP_ALLOWED_HOSTS =
      constant(
          "listen.http_allowed_hosts",
          SettingTypes.HOSTS,
          List.of(),
          "The host names, besides advertise_host and localhost, by which browsers and proxies"
              + " address the HTTP port, such as the name of an ingress. The list protects against"
              + " DNS rebinding.");
  static final Setting<Integer> CONNECTIONS =
      constant(
          "listen.max_connections",
          integer(1, 1_000_000),
          NodeConfig.Limits.DEFAULT_CONNECTIONS.total(),
          "The maximum number of client connections to the gRPC port, and to the HTTP port. An"
              + " HTTP connection does not count while it serves a watch or waits for a lock.");
  static final Setting<Integer> CONNECTIONS_PER_CLIENT =
      constant(
          "listen.max_connections_per_client",
          integer(1, 1_000_000),
          NodeConfig.Limits.DEFAULT_CONNECTIONS.perClient(),
          "The maximum number of those connections to each port from one IP address. Requests for"
              + " data on further connections are rejected with OVERLOADED.");
  static final Setting<Boolean> CONSOLE_ENABLED =
      constant(
          "console.enabled",
          SettingTypes.BOOLEAN,
          true,
          "Whether to serve the web console at /console/ on the HTTP port. The HTTP API that it"
              + " uses is always available.");
  static final Setting<String> ADVERTISE_HOST =
      byRole(
          "advertise_host",
          SettingTypes.HOST,
          SettingDefault.Derived.sameAs(LISTEN_HOST),
          new SettingDefault.Derived<>(
              List.of(LISTEN_HOST, PRIMARY_ADDRESS, MirrorSettings.UPSTREAMS),
              LISTEN_HOST.name(),
              settings ->
                  HostNames.advertisedHost(settings.get(LISTEN_HOST), firstContact(settings))),
          "The host name or IP address at which clients and other nodes reach this node.");
  static final Setting<Path> NODE_DATA_DIR =
      byRole(
          "node.data_dir",
          SettingTypes.PATH,
          new SettingDefault.Required<>(),
          new SettingDefault.Derived<>(
              List.of(LISTEN_BASE_PORT),
              LISTEN_BASE_PORT.name(),
              settings -> Path.of("quorate-" + settings.get(LISTEN_BASE_PORT)).toAbsolutePath()),
          "The directory for the node's identity, log and data. A node that starts with an empty"
              + " directory is a new peer.");
  static final Setting<String> NODE_NAME =
      byRole(
          "node.name",
          SettingTypes.NAME,
          new SettingDefault.Required<>(),
          new SettingDefault.Derived<>(
              List.of(NODE_DATA_DIR, ADVERTISE_HOST, LISTEN_GRPC_PORT),
              "address at the first start",
              SettingCatalog::nodeName),
          "The name of this node, which must be unique in the cluster.");
  static final Setting<IntendedRole> NODE_ROLE =
      byRole(
          "node.role",
          SettingTypes.oneOf(IntendedRole.class),
          new SettingDefault.Constant<>(IntendedRole.VOTER),
          new SettingDefault.Derived<>(
              List.of(REPLICATION_ROLE, AUTO_FAILOVER),
              REPLICATION_ROLE.name(),
              settings ->
                  switch (settings.get(REPLICATION_ROLE)) {
                    case WITNESS -> IntendedRole.WITNESS;
                    case PRIMARY -> IntendedRole.VOTER;
                    case REPLICA, NONE ->
                        settings.get(AUTO_FAILOVER) ? IntendedRole.VOTER : IntendedRole.LEARNER;
                  }),
          "The role that the node takes once it has caught up: voter, learner or witness. A witness"
              + " votes and stores the log, but no data.");
  static final Setting<String> REGION =
      constant(
          "node.region",
          SettingTypes.REGION,
          "",
          "The region of the node, such as us-east-1. Clients that specify the same region prefer"
              + " this node for reads.");
  static final Setting<List<InitialMember>> MEMBERS =
      byRole(
          "members",
          SettingTypes.MEMBERS,
          new SettingDefault.Constant<>(List.of()),
          new SettingDefault.Derived<>(
              List.of(NODE_NAME, ADVERTISE_HOST, LISTEN_GRPC_PORT),
              REPLICATION_ROLE.name(),
              settings -> isPrimary(settings) ? List.of(self(settings)) : List.of()),
          "The initial voters, as a list of name=host:port. List only this node for a single-node"
              + " cluster. A node that is not listed joins the listed members; if the list is"
              + " empty, the node waits for `quorate node add`.");

  // Replication settings.

  static final Setting<ReplicationMode> REPLICATION_MODE =
      byRole(
          "replication.mode",
          SettingTypes.oneOf(ReplicationMode.class),
          new SettingDefault.Constant<>(ReplicationMode.CONSENSUS),
          new SettingDefault.Constant<>(ReplicationMode.SEMI_SYNC),
          "How writes are replicated. In consensus mode, a write needs a majority of the voters. In"
              + " the other modes, a primary waits for no replica (async), one replica (semi-sync)"
              + " or replication.sync_quorum replicas (sync). After the first promotion, only"
              + " `quorate replication mode` changes the mode.");
  static final Setting<Integer> SYNC_QUORUM =
      constant(
          "replication.sync_quorum",
          integer(1, 30),
          1,
          "The number of replicas that must store a write before it is acknowledged in sync mode.");
  static final Setting<Boolean> FORWARD_WRITES =
      constant(
          "replication.forward_writes",
          SettingTypes.BOOLEAN,
          false,
          "Whether a replica forwards writes to the primary. If false, it rejects them with an"
              + " error that identifies the primary.");
  static final Setting<Duration> LAG_THRESHOLD =
      constant(
          "replication.lag_threshold",
          duration(ms(10), hours(24)),
          seconds(1),
          "The replication lag, as a duration, above which a replica is reported as lagging.");
  static final Setting<Duration> MAX_LAG =
      constant(
          "replication.max_lag",
          duration(ms(10), days(365)),
          seconds(10),
          "The replication lag, as a duration, above which a replica receives no reads until it has"
              + " caught up.");
  static final Setting<Boolean> COMPRESSION =
      constant(
          "replication.compression",
          SettingTypes.BOOLEAN,
          false,
          "Whether to compress log entries sent to replicas. This saves bandwidth on slow networks"
              + " at the cost of CPU time.");
  static final Setting<Duration> REPLICA_TIMEOUT =
      constant(
          "replication.replica_timeout",
          duration(ms(100), days(365)),
          seconds(60),
          "How long a replica with an open connection may be unresponsive before it is reported as"
              + " disconnected. A broken connection is reported immediately.");
  static final Setting<Duration> REPLICA_HEARTBEAT =
      constant(
          "replication.heartbeat_interval",
          duration(ms(10), hours(1)),
          seconds(1),
          "How often a replica reports its position to the primary while there are no writes."
              + " Elections use raft.heartbeat_interval instead.");
  static final Setting<Duration> RECONNECT_DELAY =
      constant(
          "replication.reconnect_delay",
          duration(ms(10), hours(1)),
          ms(300),
          "The delay between attempts to connect to an unreachable node. A request that needs the"
              + " connection skips the delay.");
  static final Setting<Long> REPLICATION_LOG_SIZE =
      byRole(
          "replication.log_size",
          count(1_000, 1_000_000_000),
          new SettingDefault.Constant<>(1_000_000_000L),
          new SettingDefault.Constant<>(1_000_000L),
          "The maximum number of operations retained in the log for offline or lagging nodes,"
              + " within the limits of raft.log_retention_bytes and raft.log_retention_time. A node"
              + " that is further behind downloads a snapshot.");
  static final Setting<Duration> CORRUPT_CHECK_INTERVAL =
      constant(
          "replication.corrupt_check_interval",
          duration(seconds(1), days(1)),
          minutes(1),
          "How often members compare the digests of their data while it is changing. A member whose"
              + " digest differs from the majority halts.");

  static final Setting<Duration> SCRUB_INTERVAL =
      constant(
          "scrub.interval",
          duration(Duration.ZERO, days(365)),
          days(7),
          "How often all data on the members' disks is compared, as by `quorate scrub`. 0s disables"
              + " scheduled scrubs.");

  // Raft settings.

  static final Setting<Preset> PRESET =
      constant(
          "preset",
          SettingTypes.oneOf(Preset.class),
          Preset.LAN,
          "The set of default timeouts and sizes: lan for one data center, wan for multiple"
              + " regions, or ci for slow test machines.");
  static final Setting<Long> MEMORY_BUDGET =
      constant(
          "memory.budget",
          bytes(0, Long.MAX_VALUE)
              // A size such as 2048 is valid syntax, but its unit was probably forgotten.
              .where("", size -> size == 0 || size >= MIB)
              .withSyntax("an integer with a binary unit, such as 1536MiB or 2GiB")
              .where(
                  "0, or at least 512MiB (the minimum for a node) and at most 1TiB",
                  size -> size == 0 || (size >= MemoryBudget.MIN_BYTES && size <= 1024 * GIB)),
          0L,
          "The total memory of the node, from which its heap, caches and buffers are derived. With"
              + " `quorate server`, the default is the container's memory limit, or else a quarter"
              + " of the machine's memory, from 512MiB to 4GiB. Other nodes, and those with an"
              + " explicit -Xmx, default to 0, which means no budget.");
  static final Setting<Duration> ELECTION_TIMEOUT_MIN =
      presetDuration(
          "raft.election_timeout_min",
          ms(50),
          minutes(5),
          ms(150),
          seconds(1),
          seconds(1),
          "The minimum time that a follower waits without hearing from the leader before it starts"
              + " an election.");
  static final Setting<Duration> ELECTION_TIMEOUT_MAX =
      presetDuration(
          "raft.election_timeout_max",
          ms(50),
          minutes(10),
          ms(300),
          seconds(2),
          seconds(2),
          "The maximum election timeout. Each timeout is chosen at random between the minimum and"
              + " this value.");
  static final Setting<Duration> HEARTBEAT_INTERVAL =
      presetDuration(
          "raft.heartbeat_interval",
          ms(5),
          minutes(1),
          ms(50),
          ms(250),
          ms(250),
          "How often the leader sends a heartbeat to each member when there are no entries to"
              + " replicate.");
  static final Setting<Duration> SYNC_INTERVAL =
      declare(
          "replication.sync_interval",
          duration(ms(5), hours(24)),
          SettingDefault.Derived.sameAs(HEARTBEAT_INTERVAL),
          "The longest time for which the leader leaves a member without an update. Writes are"
              + " always sent at once, so this only shortens raft.heartbeat_interval and never"
              + " delays replication.");
  static final Setting<Duration> REQUEST_TIMEOUT =
      presetDuration(
          "raft.request_timeout",
          ms(100),
          minutes(5),
          seconds(1),
          seconds(3),
          seconds(5),
          "The timeout for a single Raft request between nodes.");
  static final Setting<Duration> REPLACE_AFTER =
      presetDuration(
          "membership.replace_after",
          seconds(1),
          days(365),
          minutes(5),
          minutes(10),
          minutes(1),
          "How long a member must be unresponsive before a new node with the same name at another"
              + " address replaces it. To replace it immediately, run `quorate node remove`.");
  static final Setting<Boolean> ALLOW_BOOTSTRAP =
      constant(
          "membership.allow_bootstrap",
          SettingTypes.BOOLEAN,
          true,
          "Whether a node with an empty data directory may bootstrap a new cluster. Set this to"
              + " false after the first start, so that a node that has lost its disk can only"
              + " rejoin.");
  static final Setting<Duration> BOOTSTRAP_DELAY =
      constant(
          "membership.bootstrap_delay",
          duration(Duration.ZERO, minutes(5)),
          ms(500),
          "How long a node with an empty data directory waits before it bootstraps a single-node"
              + " cluster. If members of an existing cluster contact it during this time, it"
              + " rejoins them instead.");
  static final Setting<Long> LOG_SEGMENT_SIZE =
      share(
          "raft.log_segment_size",
          MemoryBudget::defaultLogSegment,
          // The size is capped because LogVerifier reads each segment into memory at startup.
          bytes(4 * MIB, 128 * MIB),
          // Keep segments small enough for a young-generation GC to free them. A full GC pauses
          // the node and can trigger an election.
          4 * MIB,
          64 * MIB,
          4 * MIB,
          "The size at which a Raft log segment is closed and a new one is started. Each segment is"
              + " read into memory in full at startup.");
  static final Setting<Long> LOG_RETENTION_BYTES =
      preset(
          "raft.log_retention_bytes",
          bytes(8 * MIB, 1024 * GIB),
          512 * MIB,
          512 * MIB,
          32 * MIB,
          "The maximum size of the log retained for offline or lagging nodes, mirrors and the"
              + " archive. A node that is further behind downloads a snapshot, during which the"
              + " log may exceed this limit by the size of the snapshot.");
  static final Setting<Duration> LOG_RETENTION_TIME =
      constant(
          "raft.log_retention_time",
          duration(minutes(1), days(365)),
          hours(24),
          "The age after which retained log entries may be purged, even if the log is below"
              + " raft.log_retention_bytes. Entries that a mirror or the archive still needs are"
              + " kept.");

  // RocksDB storage settings.

  static final Setting<Long> MEMTABLE =
      share(
          "state.memtable",
          MemoryBudget::defaultMemtable,
          bytes(MIB, GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "The total size of the RocksDB memtables, which buffer recent writes in native memory."
              + " Set it to at least twice state.flush_bytes to avoid additional flushes.");
  static final Setting<Long> BLOCK_CACHE =
      share(
          "state.block_cache",
          (budget, _) -> MemoryBudget.defaultBlockCache(budget),
          bytes(MIB, 256 * GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "The size of the RocksDB block cache, in native memory.");
  static final Setting<Long> RECORD_CACHE =
      share(
          "state.record_cache",
          (budget, _) -> MemoryBudget.defaultRecordCache(budget),
          bytes(0, 64 * GIB),
          40 * MIB,
          40 * MIB,
          4 * MIB,
          "The maximum size of the cache of recently read keys, which avoids block lookups. It uses"
              + " native memory, allocated on demand. 0 disables the cache.");
  static final Setting<Long> FLUSH_BYTES =
      share(
          "state.flush_bytes",
          MemoryBudget::defaultFlushBytes,
          bytes(256 * KIB, 4 * GIB),
          32 * MIB,
          32 * MIB,
          4 * MIB,
          "The size of applied writes that triggers a flush of the state to disk. Log entries can"
              + " be purged only after they are flushed.");
  static final Setting<Duration> FLUSH_INTERVAL =
      constant(
          "state.flush_interval",
          duration(ms(100), hours(24)),
          seconds(30),
          "The time after which applied writes are flushed to disk, even if state.flush_bytes has"
              + " not been reached.");

  // Request and queue limits.

  static final Setting<Integer> VALUE_BYTES =
      constant(
          "limits.value_bytes",
          size(1, Limits.VALUE_BYTES),
          Limits.VALUE_BYTES,
          "The maximum size of a value that this node accepts.");
  static final Setting<Integer> MESSAGE_BYTES =
      constant(
          "limits.message_bytes",
          size(4 * MIB, 64 * MIB),
          (int) (8 * MIB),
          "The maximum size of a message that a client may send.");
  static final Setting<Integer> QUEUE_OPERATIONS =
      constant(
          "proposals.max_queue_operations",
          integer(1, 10_000_000),
          20_000,
          "The maximum number of writes queued on the leader. Further writes are rejected with"
              + " OVERLOADED.");
  static final Setting<Long> QUEUE_BYTES =
      constant(
          "proposals.max_queue_bytes",
          bytes(4 * MIB, 16 * GIB),
          64 * MIB,
          "The maximum total size of the writes queued on the leader. Further writes are rejected"
              + " with OVERLOADED.");
  static final Setting<Integer> BATCH_SIZE =
      constant(
          "replication.batch_size",
          integer(1, Limits.ENTRY_COMMANDS),
          512,
          "The maximum number of writes that the leader combines into one log entry, which is the"
              + " unit of replication. An entry also holds at most 1 MiB of writes, and a write"
              + " never waits for a batch to fill.");
  static final Setting<Integer> READ_WEIGHT =
      constant(
          "reads.weight",
          integer(0, 1000),
          1,
          "This node's relative share of load-balanced reads. A node with weight 2 receives twice"
              + " as many reads as a node with weight 1. 0 makes the node a warm standby, which"
              + " receives none.");
  static final Setting<Integer> MAX_CURSORS =
      constant(
          "reads.max_cursors",
          integer(1, 10_000),
          64,
          "The maximum number of open scan cursors, each of which pins a snapshot of the state. At"
              + " the limit, the cursor that has been idle longest is closed.");
  static final Setting<Duration> CURSOR_TIMEOUT =
      constant(
          "reads.cursor_timeout",
          duration(seconds(1), hours(24)),
          seconds(60),
          "How long a scan cursor keeps its snapshot after its last page was read.");
  static final Setting<Integer> WATCHES_PER_CONNECTION =
      constant(
          "watch.max_per_connection",
          integer(1, 9_000),
          2_000,
          "The maximum number of open watches on one connection. Further watches are rejected"
              + " with OVERLOADED.");
  static final Setting<Integer> WATCHES_PER_CLIENT =
      constant(
          "watch.max_per_client",
          integer(1, 1_000_000),
          5_000,
          "The maximum number of open watches that this node allows each user or, without"
              + " authentication, each IP address.");
  static final Setting<Integer> WATCHES_PER_NODE =
      constant(
          "watch.max_per_node",
          integer(1, 1_000_000),
          20_000,
          "The maximum number of open watches on this node.");
  static final Setting<Integer> LOCK_WAITS_PER_CLIENT =
      constant(
          "lock.max_waits_per_client",
          integer(1, 1_000_000),
          2_500,
          "The maximum number of requests that may wait for locks on this node for each user or,"
              + " without authentication, each IP address. Further requests succeed if the lock is"
              + " free, and are otherwise rejected with OVERLOADED.");
  static final Setting<Integer> LOCK_WAITS_PER_NODE =
      constant(
          "lock.max_waits_per_node",
          integer(1, 1_000_000),
          10_000,
          "The maximum number of requests that may wait for locks on this node.");

  // Snapshot, disk and maintenance settings.

  static final Setting<Long> SNAPSHOT_RATE =
      constant(
          "snapshot.rate_bytes_per_second",
          bytes(0, 1024 * GIB),
          0L,
          "The rate limit for sending snapshots to other nodes, in bytes per second. 0 means no"
              + " limit.");
  static final Setting<Long> BALLAST_BYTES =
      constant(
          "disk.ballast_bytes",
          bytes(0, 64 * GIB),
          64 * MIB,
          "The size of the ballast file, which reserves space and is deleted when the disk is full"
              + " so that the node can keep operating.");
  static final Setting<Long> MIN_FREE_BYTES =
      preset(
          "disk.min_free_bytes",
          bytes(0, 1024 * 1024 * GIB),
          256 * MIB,
          256 * MIB,
          16 * MIB,
          "The free space below which the disk is considered full. While the disks of a majority of"
              + " voters are full, only writes that free space are accepted.");
  static final Setting<Duration> STALL_TIMEOUT =
      presetDuration(
          "disk.stall_timeout",
          ms(100),
          minutes(5),
          seconds(1),
          seconds(1),
          seconds(5),
          "How long a small write may take before the disk is considered stalled. A node with a"
              + " stalled disk gives up leadership and cannot be elected until the disk recovers.");
  static final Setting<Long> CHANGE_LOG_OPERATIONS =
      constant(
          "change_log.operations",
          count(1_000, 1_000_000_000),
          1_000_000L,
          "The maximum number of changes in the change log. Each changed key or document is one"
              + " change. A watch that falls behind any change_log limit, or resumes from an older"
              + " cursor, fails with CURSOR_EXPIRED.");
  static final Setting<Long> CHANGE_LOG_BYTES =
      constant(
          "change_log.bytes",
          bytes(MIB, 1024 * GIB),
          GIB,
          "The maximum total size of the change log, which contains the written values and metadata"
              + " but no vectors. While most disks are full, at most 5 seconds and 32MiB of"
              + " changes are retained.");
  static final Setting<Duration> CHANGE_LOG_AGE =
      constant(
          "change_log.age",
          duration(minutes(1), days(365)),
          days(7),
          "The maximum age of the changes in the change log. A watch cursor stays valid for longer"
              + " if no later change has been removed.");
  static final Setting<Duration> SESSION_TTL =
      constant(
          "session.ttl",
          duration(Duration.ofSeconds(1), days(31)),
          hours(24),
          "How long the results of an inactive client's writes are retained, so that retries are"
              + " applied exactly once.");
  static final Setting<String> BACKUP_REPOSITORY =
      constant(
          "backup.repository",
          SettingTypes.REPOSITORY,
          "",
          "The repository for scheduled backups: a directory or s3://BUCKET/PREFIX. Scheduled"
              + " backups start once the repository exists. Any node may create a backup, so all"
              + " nodes need access to it.");
  static final Setting<Boolean> BACKUP_SHARED_REPOSITORY =
      constant(
          "backup.shared_repository",
          SettingTypes.BOOLEAN,
          false,
          "Whether the nodes write to backup.repository even if it belongs to an unrelated cluster."
              + " Restores from such a repository need --cluster-id.");
  static final Setting<Duration> BACKUP_INTERVAL =
      constant(
          "backup.interval",
          duration(minutes(1), days(365)),
          hours(24),
          "The interval between scheduled backups. A backup starts when the newest one reaches this"
              + " age.");
  static final Setting<Integer> BACKUP_RETENTION =
      constant(
          "backup.retention",
          integer(0, 1_000_000),
          7,
          "The number of scheduled backups to retain. Manual backups are never deleted. 0 disables"
              + " pruning.");
  static final Setting<Long> BACKUP_RATE =
      constant(
          "backup.rate_bytes_per_second",
          bytes(0, 1024 * GIB)
              .where("0, or a size from 1MiB to 1TiB", rate -> rate == 0 || rate >= MIB),
          NodeConfig.Backup.DEFAULT_MIB_PER_SECOND * MIB,
          "The rate limit for copying, storing and verifying a scheduled backup, in bytes per"
              + " second. 0 means no limit.");
  static final Setting<String> BACKUP_KEY_FILE =
      constant(
          "backup.key_file",
          SettingTypes.LINE,
          "",
          "The file that contains the backup encryption key as 64 hexadecimal digits. If empty,"
              + " backups are not encrypted.");
  static final Setting<String> BACKUP_PING_URL =
      constant(
          "backup.ping_url",
          SettingTypes.HTTP_URL,
          "",
          "An HTTP or HTTPS URL that is requested after each successful backup, so that a monitor"
              + " can raise an alert when the requests stop.");
  static final Setting<Boolean> BACKUP_ARCHIVE =
      constant(
          "backup.archive",
          SettingTypes.BOOLEAN,
          false,
          "Whether the leader continuously archives the log to backup.repository, so that the"
              + " cluster can be restored to any point in time. Set it on all nodes.");
  static final Setting<Duration> BACKUP_ARCHIVE_INTERVAL =
      constant(
          "backup.archive_interval",
          duration(ms(100), hours(1)),
          seconds(1),
          "How often new log entries are archived. If all nodes are lost, a restore lacks about"
              + " this much time of writes.");
  static final Setting<Duration> LEADER_TRANSFER_TIMEOUT =
      constant(
          "election.transfer_timeout",
          duration(ms(100), minutes(5)),
          seconds(5),
          "How long a leader that is shutting down tries to transfer leadership.");

  static final Setting<Boolean> FAST_FAILOVER =
      constant(
          "election.fast_failover",
          SettingTypes.BOOLEAN,
          true,
          "Whether to start an election immediately, without waiting for the election timeout, once"
              + " a majority sees that the leader's process has exited.");

  static final Setting<Integer> ELECTION_PRIORITY =
      constant(
          "election.priority",
          integer(1, 1000),
          100,
          "The election priority of this node, from 1 (elected first) to 1000 (elected last). Among"
              + " nodes with equally complete logs, the node with the lowest value becomes the next"
              + " leader.");

  static final Setting<Boolean> WARM_UP =
      preset(
          "election.warm_up",
          SettingTypes.BOOLEAN,
          true,
          true,
          false,
          "Whether to simulate a failover inside the process shortly after startup, which warms up"
              + " the JVM so that the first real failover is as fast as later ones.");

  static {
    DECLARED.addAll(TracingSettings.ALL);
    DECLARED.addAll(EmbedderSettings.ALL);
    DECLARED.addAll(SecuritySettings.ALL);
  }

  // Logging and auditing.
  static final Setting<LogFormat> LOG_FORMAT =
      constant(
          "log.format",
          SettingTypes.oneOf(LogFormat.class),
          LogFormat.TEXT,
          "The format of the server's log on standard output: text, or json for one JSON object"
              + " per line. An embedded node logs through its application and ignores this"
              + " setting.");

  static final Setting<Path> AUDIT_PATH =
      declare(
          "audit.path",
          SettingTypes.PATH,
          new SettingDefault.Derived<>(
              List.of(NODE_DATA_DIR),
              NODE_DATA_DIR.name(),
              settings -> settings.get(NODE_DATA_DIR).resolve("audit.log")),
          "The file to which administrative actions and denied requests are appended as JSON"
              + " lines.");
  static final Setting<Long> AUDIT_MAX_BYTES =
      constant(
          "audit.max_bytes",
          bytes(64 * KIB, 64 * GIB),
          16 * MIB,
          "The size at which the audit log is rotated. The four most recent rotated files are"
              + " kept.");

  static final List<Setting<?>> ALL = List.copyOf(DECLARED);

  static final List<Setting<Integer>> PORTS =
      List.of(LISTEN_GRPC_PORT, LISTEN_RAFT_PORT, LISTEN_HTTP_PORT);

  /** The settings that have the same defaults on a mirror as on a replica. */
  static final List<Setting<?>> IDENTITY =
      List.of(LISTEN_HOST, ADVERTISE_HOST, NODE_DATA_DIR, NODE_NAME);

  private SettingCatalog() {}

  private static <T> Setting<T> declare(
      String name, SettingType<T> type, SettingDefault<T> defaultValue, String description) {
    Setting<T> key = new Setting<>(name, type, defaultValue, description);
    DECLARED.add(key);
    return key;
  }

  private static <T> Setting<T> byRole(
      String name,
      SettingType<T> type,
      SettingDefault<T> withoutRole,
      SettingDefault<T> withRole,
      String description) {
    return declare(name, type, new SettingDefault.ByRole<>(withoutRole, withRole), description);
  }

  private static <T> Setting<T> constant(
      String name, SettingType<T> type, T value, String description) {
    return declare(name, type, new SettingDefault.Constant<>(value), description);
  }

  private static <T> Setting<T> preset(
      String name, SettingType<T> type, T lan, T wan, T ci, String description) {
    return declare(name, type, new SettingDefault.ByPreset<>(lan, wan, ci), description);
  }

  /** Declares a size that follows the memory budget, or the preset if there is no budget. */
  private static Setting<Long> share(
      String name,
      BiFunction<Long, Long, Long> share,
      SettingType<Long> type,
      long lan,
      long wan,
      long ci,
      String description) {
    var byPreset = new SettingDefault.ByPreset<>(lan, wan, ci);
    return declare(name, type, new SettingDefault.ByBudget<>(byPreset, share), description);
  }

  private static Setting<Duration> presetDuration(
      String name,
      Duration min,
      Duration max,
      Duration lan,
      Duration wan,
      Duration ci,
      String description) {
    return preset(name, duration(min, max), lan, wan, ci, description);
  }

  private static Setting<Integer> port(String name, int offset, String description) {
    return declare(
        "listen." + name + "_port",
        SettingTypes.PORT,
        new SettingDefault.Derived<>(
            List.of(LISTEN_BASE_PORT),
            LISTEN_BASE_PORT.name() + " + " + offset,
            settings -> settings.get(LISTEN_BASE_PORT) + offset),
        description);
  }

  /** Returns the address through which a replica or a mirror first contacts its cluster. */
  private static Optional<Address> firstContact(ResolvedSettings settings) {
    return settings
        .get(PRIMARY_ADDRESS)
        .or(() -> settings.get(MirrorSettings.UPSTREAMS).stream().findFirst());
  }

  private static boolean isPrimary(ResolvedSettings settings) {
    return settings.get(REPLICATION_ROLE) == ReplicationRole.PRIMARY;
  }

  private static InitialMember self(ResolvedSettings settings) {
    return new InitialMember(
        settings.get(NODE_NAME), settings.get(ADVERTISE_HOST), settings.get(LISTEN_GRPC_PORT));
  }

  /**
   * Returns the node name stored in the data directory, or derives one from the node's address at
   * first startup. The name is kept when the address changes, because other members identify the
   * node by name.
   */
  private static String nodeName(ResolvedSettings settings) {
    return new StoredNodeConfig(settings.get(NODE_DATA_DIR))
        .nodeName()
        .orElseGet(
            () -> {
              String name =
                  (settings.get(ADVERTISE_HOST) + "-" + settings.get(LISTEN_GRPC_PORT))
                      .replaceAll("[^A-Za-z0-9._-]", "-");
              return name.substring(Math.max(0, name.length() - 63));
            });
  }

  /** Returns a type for sizes in bytes that fit in an {@code int}. */
  private static SettingType<Integer> size(long min, long max) {
    SettingType<Long> bytes = bytes(min, max);
    return new SettingType<>(
        bytes.expected(),
        text -> Math.toIntExact(bytes.parse().apply(text)),
        value -> bytes.print().apply((long) value));
  }

  private static Duration ms(long count) {
    return Duration.ofMillis(count);
  }

  private static Duration seconds(long count) {
    return Duration.ofSeconds(count);
  }

  private static Duration minutes(long count) {
    return Duration.ofMinutes(count);
  }

  private static Duration hours(long count) {
    return Duration.ofHours(count);
  }

  private static Duration days(long count) {
    return Duration.ofDays(count);
  }
}
