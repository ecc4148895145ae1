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

/**
 * Every key, in the order in which they are resolved and shown. A key that is derived from another
 * stands after it. Adding a setting means one constant here, one component of {@link NodeConfig}
 * and one line of docs/configuration.md.
 */
final class SettingCatalog {
  private static final List<Setting<?>> DECLARED = new ArrayList<>();

  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  // ---- who and where ----

  static final Setting<String> CLUSTER =
      constant(
          "cluster",
          SettingTypes.NAME,
          "quorate",
          "name of the cluster; nodes of another name are refused");
  static final Setting<ReplicationRole> REPLICATION_ROLE =
      constant(
          "replication.role",
          SettingTypes.oneOf(ReplicationRole.class),
          ReplicationRole.NONE,
          "what the node is at its first start: a primary, which founds a cluster of its own, a"
              + " replica, which joins one, or a witness, which joins one to vote and keeps no"
              + " data; later its folder decides");
  static final Setting<Optional<Address>> PRIMARY_ADDRESS =
      constant(
          "replication.primary_address",
          SettingTypes.ADDRESS,
          Optional.empty(),
          "gRPC address of the primary, or of any other member, from which a replica learns all"
              + " else");
  static final Setting<Boolean> AUTO_FAILOVER =
      constant(
          "replication.auto_failover",
          SettingTypes.BOOLEAN,
          false,
          "replicas vote, and one of them takes over by itself; counts at the first start, later"
              + " quorate replication auto-failover changes it");
  static final Setting<String> ON_PROMOTION =
      constant(
          "replication.on_promotion",
          SettingTypes.LINE,
          "",
          "shell command that a node runs when it leads and can commit writes, with QUORATE_NODE,"
              + " QUORATE_ADDRESS, QUORATE_EPOCH and QUORATE_TERM in its environment; it may run"
              + " repeatedly, and is killed after 30 s or when the node stops leading");
  static final Setting<String> ON_DEMOTION =
      constant(
          "replication.on_demotion",
          SettingTypes.LINE,
          "",
          "shell command that a node runs when it stops leading, with the same environment and"
              + " timeout as replication.on_promotion");
  static final Setting<Boolean> INSECURE =
      constant(
          "insecure",
          SettingTypes.BOOLEAN,
          false,
          "accept plain text on addresses that other machines can reach");
  static final Setting<String> LISTEN_HOST =
      byRole(
          "listen.host",
          SettingTypes.HOST,
          new DefaultValue.Constant<>(Hosts.LOOPBACK),
          new DefaultValue.Derived<>(
              List.of(PRIMARY_ADDRESS),
              PRIMARY_ADDRESS.name(),
              settings -> Hosts.listenFor(settings.get(PRIMARY_ADDRESS))),
          "address that gRPC, Raft and HTTP listen on");
  static final Setting<Integer> LISTEN_BASE_PORT =
      constant("listen.base_port", integer(1, 65_533), 7400, "first of the node's three ports");
  static final Setting<Integer> LISTEN_GRPC_PORT = port("grpc", 0, "clients and nodes");
  static final Setting<Integer> LISTEN_RAFT_PORT = port("raft", 1, "Raft between nodes");
  static final Setting<Integer> LISTEN_HTTP_PORT =
      port("http", 2, "keys, health, metrics, status by HTTP");
  static final Setting<String> HTTP_TOKEN =
      constant(
          "http.token",
          SettingTypes.SECRET,
          "",
          "what HTTP calls that change something must bring as Authorization: Bearer TOKEN; empty ="
              + " nothing, where only this machine can reach the port or with insecure: true");
  static final Setting<String> ADVERTISE_HOST =
      byRole(
          "advertise_host",
          SettingTypes.HOST,
          DefaultValue.Derived.as(LISTEN_HOST),
          new DefaultValue.Derived<>(
              List.of(LISTEN_HOST, PRIMARY_ADDRESS),
              LISTEN_HOST.name(),
              settings -> Hosts.callable(settings.get(LISTEN_HOST), settings.get(PRIMARY_ADDRESS))),
          "host by which clients and other nodes reach this one");
  static final Setting<Path> NODE_DATA_DIR =
      byRole(
          "node.data_dir",
          SettingTypes.PATH,
          new DefaultValue.Required<>(),
          new DefaultValue.Derived<>(
              List.of(LISTEN_BASE_PORT),
              LISTEN_BASE_PORT.name(),
              settings -> Path.of("quorate-" + settings.get(LISTEN_BASE_PORT)).toAbsolutePath()),
          "folder of everything this node must not lose; empty = a new peer");
  static final Setting<String> NODE_NAME =
      byRole(
          "node.name",
          SettingTypes.NAME,
          new DefaultValue.Required<>(),
          new DefaultValue.Derived<>(
              List.of(NODE_DATA_DIR, ADVERTISE_HOST, LISTEN_GRPC_PORT),
              "address at the first start",
              SettingCatalog::nodeName),
          "label of this node, unique in the cluster");
  static final Setting<IntendedRole> NODE_INTENDED =
      byRole(
          "node.intended",
          SettingTypes.oneOf(IntendedRole.class),
          new DefaultValue.Constant<>(IntendedRole.VOTER),
          new DefaultValue.Derived<>(
              List.of(REPLICATION_ROLE, AUTO_FAILOVER),
              REPLICATION_ROLE.name(),
              settings ->
                  switch (settings.get(REPLICATION_ROLE)) {
                    case WITNESS -> IntendedRole.WITNESS;
                    case PRIMARY -> IntendedRole.VOTER;
                    case REPLICA, NONE ->
                        settings.get(AUTO_FAILOVER) ? IntendedRole.VOTER : IntendedRole.LEARNER;
                  }),
          "what the node becomes once it has caught up; a witness votes, and keeps the log only");
  static final Setting<String> REGION =
      constant(
          "node.region",
          SettingTypes.PLACE,
          "",
          "where the node is, as us-east-1: clients that name their region read there");
  static final Setting<List<InitialMember>> MEMBERS =
      byRole(
          "members",
          SettingTypes.MEMBERS,
          new DefaultValue.Constant<>(List.of()),
          new DefaultValue.Derived<>(
              List.of(NODE_NAME, ADVERTISE_HOST, LISTEN_GRPC_PORT),
              REPLICATION_ROLE.name(),
              settings -> isPrimary(settings) ? List.of(self(settings)) : List.of()),
          "the initial voters, this node alone for a cluster of one; a node that is not named joins"
              + " them, and one without members waits for quorate node add");

  // ---- replication ----

  static final Setting<ReplicationMode> REPLICATION_MODE =
      byRole(
          "replication.mode",
          SettingTypes.oneOf(ReplicationMode.class),
          new DefaultValue.Constant<>(ReplicationMode.CONSENSUS),
          new DefaultValue.Constant<>(ReplicationMode.SEMI_SYNC),
          "consensus: voters decide by majority; else one primary with replicas, of which a write"
              + " waits for none (async), one (semi-sync) or replication.sync_quorum (sync); after"
              + " the first epoch only quorate replication mode changes it");
  static final Setting<Integer> SYNC_QUORUM =
      constant(
          "replication.sync_quorum",
          integer(1, 30),
          1,
          "replicas that must hold a write in mode sync");
  static final Setting<Boolean> FORWARD_WRITES =
      constant(
          "replication.forward_writes",
          SettingTypes.BOOLEAN,
          false,
          "a replica passes writes on to its primary; else it refuses them and names the primary");
  static final Setting<Duration> LAGGING_AFTER =
      constant(
          "replication.lagging_after",
          duration(ms(10), hours(24)),
          seconds(1),
          "a replica that is further behind is called lagging");
  static final Setting<Duration> MAX_LAG =
      constant(
          "replication.max_lag",
          duration(ms(10), days(365)),
          seconds(10),
          "a replica that is further behind gets no reads until it has caught up");
  static final Setting<Boolean> COMPRESSION =
      constant(
          "replication.compression",
          SettingTypes.BOOLEAN,
          false,
          "compress the log on its way to replicas: for slow networks, it takes processor time");
  static final Setting<Duration> REPLICA_TIMEOUT =
      constant(
          "replication.replica_timeout",
          duration(ms(100), days(365)),
          seconds(60),
          "a replica whose connection is open but silent for longer is disconnected; a broken"
              + " connection counts at once");
  static final Setting<Duration> REPLICA_HEARTBEAT =
      constant(
          "replication.heartbeat_interval",
          duration(ms(10), hours(1)),
          seconds(1),
          "how often a replica tells the primary where it is while nothing is written; elections go"
              + " by raft.heartbeat_interval");
  static final Setting<Duration> RECONNECT_DELAY =
      constant(
          "replication.reconnect_delay",
          duration(ms(10), hours(1)),
          ms(300),
          "pause between attempts to reach a node that does not answer; whoever needs it now waits"
              + " for no pause");
  static final Setting<Long> REPLICATION_LOG_SIZE =
      byRole(
          "replication.log_size",
          count(1_000, 1_000_000_000),
          new DefaultValue.Constant<>(1_000_000_000L),
          new DefaultValue.Constant<>(1_000_000L),
          "operations kept for nodes that are away or behind, as far as raft.log_keep_bytes and"
              + " raft.log_keep_time allow; one that needs more fetches a checkpoint");
  static final Setting<Duration> COMPARE_INTERVAL =
      constant(
          "replication.compare_interval",
          duration(seconds(1), days(1)),
          minutes(1),
          "how often the members compare the digests of their data while anything changes; one that"
              + " differs from most halts");

  static final Setting<Duration> SCRUB_INTERVAL =
      constant(
          "scrub.interval",
          duration(Duration.ZERO, days(365)),
          days(7),
          "how often all data on the members' disks is compared, as by quorate scrub; 0s = only by"
              + " that");

  // ---- Raft ----

  static final Setting<Preset> PRESET =
      constant(
          "preset",
          SettingTypes.oneOf(Preset.class),
          Preset.LAN,
          "time-outs and sizes that fit together");
  static final Setting<Duration> ELECTION_TIMEOUT_MIN =
      time(
          "raft.election_timeout_min",
          ms(50),
          minutes(5),
          ms(150),
          seconds(1),
          seconds(1),
          "shortest silence of the leader after which a follower may stand for election");
  static final Setting<Duration> ELECTION_TIMEOUT_MAX =
      time(
          "raft.election_timeout_max",
          ms(50),
          minutes(10),
          ms(300),
          seconds(2),
          seconds(2),
          "longest; each wait is drawn at random between the two");
  static final Setting<Duration> HEARTBEAT_INTERVAL =
      time(
          "raft.heartbeat_interval",
          ms(5),
          minutes(1),
          ms(50),
          ms(250),
          ms(250),
          "how often the leader calls each member when there is nothing to replicate");
  static final Setting<Duration> REQUEST_TIMEOUT =
      time(
          "raft.request_timeout",
          ms(100),
          minutes(5),
          seconds(1),
          seconds(3),
          seconds(5),
          "how long one Raft message between nodes may take");
  static final Setting<Duration> REPLACE_AFTER =
      time(
          "membership.replace_after",
          seconds(1),
          days(365),
          minutes(5),
          minutes(10),
          minutes(1),
          "silence after which a member gives its place to a new node of its name at another"
              + " address; at once with quorate node remove");
  static final Setting<Boolean> ALLOW_BOOTSTRAP =
      constant(
          "membership.allow_bootstrap",
          SettingTypes.BOOLEAN,
          true,
          "whether a node with an empty data directory may bootstrap a new cluster; set it to false"
              + " after the first start, so that a node that has lost its disk can only rejoin");
  static final Setting<Duration> FOUND_AFTER =
      constant(
          "membership.found_after",
          duration(Duration.ZERO, minutes(5)),
          ms(500),
          "how long a node with an empty folder listens before it founds a cluster alone: members"
              + " that know its address call it meanwhile, and it joins them again");
  static final Setting<Long> LOG_SEGMENT_SIZE =
      preset(
          "raft.log_segment_size",
          bytes(4 * MIB, 128 * MIB), // LogVerifier holds a whole file in memory
          4 * MIB, // what is cached must die young: the collection of an old heap is an election
          64 * MIB,
          4 * MIB,
          "size at which a log file is closed and the next begun; each is read whole at the start");
  static final Setting<Long> LOG_KEEP_BYTES =
      preset(
          "raft.log_keep_bytes",
          bytes(8 * MIB, 1024 * GIB),
          512 * MIB,
          512 * MIB,
          32 * MIB,
          "log kept for nodes that are away or behind; one that needs more fetches a checkpoint");
  static final Setting<Duration> LOG_KEEP_TIME =
      constant(
          "raft.log_keep_time",
          duration(minutes(1), days(365)),
          hours(24),
          "age after which kept log may go even when it would fit");

  // ---- state ----

  static final Setting<Long> MEMTABLE =
      preset(
          "state.memtable",
          bytes(MIB, GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "native memory for the newest writes, all kinds of data together; twice flush_bytes or"
              + " more, or the store flushes by itself as well");
  static final Setting<Long> BLOCK_CACHE =
      preset(
          "state.block_cache",
          bytes(MIB, 256 * GIB),
          64 * MIB,
          64 * MIB,
          16 * MIB,
          "native memory for blocks that were read");
  static final Setting<Long> RECORD_CACHE =
      preset(
          "state.record_cache",
          bytes(0, 64 * GIB),
          40 * MIB,
          40 * MIB,
          4 * MIB,
          "native memory for the records of keys that were read, found without looking for blocks;"
              + " taken when reads come; 0 = none");
  static final Setting<Long> FLUSH_BYTES =
      preset(
          "state.flush_bytes",
          bytes(256 * KIB, 4 * GIB),
          32 * MIB,
          32 * MIB,
          4 * MIB,
          "applied bytes after which the state is made durable, and the log before it may go");
  static final Setting<Duration> FLUSH_INTERVAL =
      constant(
          "state.flush_interval",
          duration(ms(100), hours(24)),
          seconds(30),
          "the same after this time, when anything was applied");

  // ---- limits ----

  static final Setting<Integer> VALUE_BYTES =
      constant(
          "limits.value_bytes",
          size(1, Limits.VALUE_BYTES),
          Limits.VALUE_BYTES,
          "largest value that this node accepts");
  static final Setting<Integer> MESSAGE_BYTES =
      constant(
          "limits.message_bytes",
          size(4 * MIB, 64 * MIB),
          (int) (8 * MIB),
          "largest message that a client may send");
  static final Setting<Integer> QUEUE_OPERATIONS =
      constant(
          "proposals.max_queue_operations",
          integer(1, 10_000_000),
          20_000,
          "writes that may wait on the leader; more are answered OVERLOADED");
  static final Setting<Long> QUEUE_BYTES =
      constant(
          "proposals.max_queue_bytes", bytes(4 * MIB, 16 * GIB), 64 * MIB, "the same in bytes");
  static final Setting<Integer> READ_WEIGHT =
      constant(
          "reads.weight",
          integer(0, 1000),
          1,
          "share of the reads that clients spread over nodes: one of weight 2 gets twice those of"
              + " weight 1, one of 0 none, as a standby");
  static final Setting<Integer> PINNED_PAGES =
      constant(
          "reads.max_pinned_pages",
          integer(1, 10_000),
          64,
          "scans that may hold the state of an instant at the same time; of more, the one that"
              + " rested longest gives way");
  static final Setting<Duration> PINNED_REST =
      constant(
          "reads.pinned_rest",
          duration(seconds(1), hours(24)),
          seconds(60),
          "time after its last page in which a scan keeps hold of it");

  // ---- transfer, disk, housekeeping ----

  static final Setting<Long> TRANSFER_RATE =
      constant(
          "transfer.rate_bytes_per_second",
          bytes(0, 1024 * GIB),
          0L,
          "speed limit of sending checkpoints; 0 = none");
  static final Setting<Long> BALLAST_BYTES =
      constant(
          "disk.ballast_bytes",
          bytes(0, 64 * GIB),
          64 * MIB,
          "file that is given up when the disk is full, so that the node can still act");
  static final Setting<Long> MIN_FREE_BYTES =
      preset(
          "disk.min_free_bytes",
          bytes(0, 1024 * GIB),
          256 * MIB,
          256 * MIB,
          16 * MIB,
          "free space below which the disk counts as full: when most voters' disks are, only what"
              + " frees space is taken");
  static final Setting<Duration> STALL_TIMEOUT =
      time(
          "disk.stall_timeout",
          ms(100),
          minutes(5),
          seconds(1),
          seconds(1),
          seconds(5),
          "how long a small write to the disk may take; then the node leads no more until it takes"
              + " writes again");
  static final Setting<Long> CHANGES_OPERATIONS =
      constant(
          "change_log.operations",
          count(1_000, 1_000_000_000),
          1_000_000L,
          "changes kept for feeds");
  static final Setting<Long> CHANGES_BYTES =
      constant("change_log.bytes", bytes(MIB, 1024 * GIB), GIB, "the same in bytes");
  static final Setting<Duration> CHANGES_AGE =
      constant("change_log.age", duration(minutes(1), days(365)), days(7), "the same in time");
  static final Setting<Duration> SESSION_TTL =
      constant(
          "session.ttl",
          duration(Duration.ofSeconds(1), days(31)),
          hours(24),
          "how long the results of a silent client are remembered, for exactly-once");
  static final Setting<String> BACKUP_TO =
      constant(
          "backup.to",
          SettingTypes.LINE,
          "",
          "folder or s3://BUCKET/PREFIX where the nodes make backups by themselves once there is"
              + " one; one of them does each, so all need the place");
  static final Setting<Duration> BACKUP_EVERY =
      constant(
          "backup.every",
          duration(minutes(1), days(365)),
          hours(24),
          "age of the newest backup at which the next one is made");
  static final Setting<Integer> BACKUP_KEEP =
      constant(
          "backup.keep",
          integer(0, 1_000_000),
          7,
          "number of scheduled backups to keep; manual backups are never deleted; 0 disables"
              + " pruning");
  static final Setting<Long> BACKUP_RATE =
      constant(
          "backup.rate_bytes_per_second",
          bytes(0, 1024 * GIB)
              .where("0, or a size from 1MiB to 1TiB", rate -> rate == 0 || rate >= MIB),
          NodeConfig.Backup.DEFAULT_MIB_PER_SECOND * MIB,
          "rate limit for copying, storing and verifying a scheduled backup; 0 = no limit");
  static final Setting<String> BACKUP_KEY_FILE =
      constant(
          "backup.key_file",
          SettingTypes.LINE,
          "",
          "file with the 64 hexadecimal digits of the key that encrypts backups");
  static final Setting<String> BACKUP_REPORT_URL =
      constant(
          "backup.report_url",
          SettingTypes.HTTP_URL,
          "",
          "http address that is called after each good backup, for a monitor that notices when the"
              + " calls stop");
  static final Setting<Duration> HANDOVER_TIMEOUT =
      constant(
          "election.handover_timeout",
          duration(ms(100), minutes(5)),
          seconds(5),
          "how long a node that stops tries to hand leadership over");

  static final Setting<Boolean> FAST_FAILOVER =
      constant(
          "election.fast_failover",
          SettingTypes.BOOLEAN,
          true,
          "elect at once when a majority sees that the leader's process is gone");

  static final Setting<Integer> SUCCESSION =
      constant(
          "election.succession",
          integer(1, 1000),
          100,
          "place of this node among those that may lead next: of nodes with the same log the lowest"
              + " takes over");

  static final Setting<Boolean> WARM_UP =
      preset(
          "election.warm_up",
          SettingTypes.BOOLEAN,
          true,
          true,
          false,
          "play a fail-over inside the process soon after its start, so that the first real one is"
              + " as fast as later ones");

  static final List<Setting<?>> ALL = List.copyOf(DECLARED);

  static final List<Setting<Integer>> PORTS =
      List.of(LISTEN_GRPC_PORT, LISTEN_RAFT_PORT, LISTEN_HTTP_PORT);

  private SettingCatalog() {}

  private static <T> Setting<T> declare(
      String name, SettingType<T> type, DefaultValue<T> fallback, String meaning) {
    Setting<T> key = new Setting<>(name, type, fallback, meaning);
    DECLARED.add(key);
    return key;
  }

  private static <T> Setting<T> byRole(
      String name,
      SettingType<T> type,
      DefaultValue<T> without,
      DefaultValue<T> with,
      String meaning) {
    return declare(name, type, new DefaultValue.ByRole<>(without, with), meaning);
  }

  private static <T> Setting<T> constant(
      String name, SettingType<T> type, T value, String meaning) {
    return declare(name, type, new DefaultValue.Constant<>(value), meaning);
  }

  private static <T> Setting<T> preset(
      String name, SettingType<T> type, T lan, T wan, T ci, String meaning) {
    return declare(name, type, new DefaultValue.ByPreset<>(lan, wan, ci), meaning);
  }

  private static Setting<Duration> time(
      String name,
      Duration min,
      Duration max,
      Duration lan,
      Duration wan,
      Duration ci,
      String meaning) {
    return preset(name, duration(min, max), lan, wan, ci, meaning);
  }

  private static Setting<Integer> port(String name, int offset, String meaning) {
    return declare(
        "listen." + name + "_port",
        SettingTypes.PORT,
        new DefaultValue.Derived<>(
            List.of(LISTEN_BASE_PORT),
            LISTEN_BASE_PORT.name() + " + " + offset,
            settings -> settings.get(LISTEN_BASE_PORT) + offset),
        meaning);
  }

  private static boolean isPrimary(ResolvedSettings settings) {
    return settings.get(REPLICATION_ROLE) == ReplicationRole.PRIMARY;
  }

  private static InitialMember self(ResolvedSettings settings) {
    return new InitialMember(
        settings.get(NODE_NAME), settings.get(ADVERTISE_HOST), settings.get(LISTEN_GRPC_PORT));
  }

  /** The name stays when the address changes: other members know the node by it. */
  private static String nodeName(ResolvedSettings settings) {
    return new DataDirectoryInfo(settings.get(NODE_DATA_DIR))
        .nodeName()
        .orElseGet(
            () -> {
              String name =
                  (settings.get(ADVERTISE_HOST) + "-" + settings.get(LISTEN_GRPC_PORT))
                      .replaceAll("[^A-Za-z0-9._-]", "-");
              return name.substring(Math.max(0, name.length() - 63));
            });
  }

  /** A size that fits an int. */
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
