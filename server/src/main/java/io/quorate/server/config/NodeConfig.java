package io.quorate.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Everything that can be set about a node, checked and complete: one record per feature. What each
 * key means stands in {@link SettingCatalog} and is printed by {@link ConfigExplain}. Sizes are
 * bytes.
 *
 * @param cluster name of the cluster
 * @param advertiseHost the host by which others reach this node
 * @param members the initial voters; empty = wait to be added to a cluster that exists
 * @param insecure plain text is accepted on addresses that other machines can reach
 * @param explicitKeys the keys that the operator has set, as opposed to defaults and presets
 * @param ineffective what was set and has no effect in this version, in words
 * @param sources where all this came from
 */
public record NodeConfig(
    String cluster,
    Node node,
    Listen listen,
    Http http,
    String advertiseHost,
    List<InitialMember> members,
    Preset preset,
    boolean insecure,
    Replication replication,
    Raft raft,
    Membership membership,
    State state,
    Limits limits,
    Proposals proposals,
    Reads reads,
    Scrub scrub,
    Transfer transfer,
    Disk disk,
    ChangeLog changeLog,
    Session session,
    Backup backup,
    Election election,
    List<String> ineffective,
    Set<String> explicitKeys,
    ConfigSources sources) {

  /**
   * This node.
   *
   * @param region where it is; empty = not said
   */
  public record Node(String name, Path dataDir, IntendedRole intended, String region) {}

  public record Listen(String host, int grpcPort, int raftPort, int httpPort) {}

  /**
   * The HTTP port.
   *
   * @param token that calls which change something must bring; empty = none
   */
  public record Http(String token) {}

  /**
   * How members replicate, and what replicas are called.
   *
   * @param role of the node at its first start
   * @param primary host:port of the member from which a replica learns all else
   * @param autoFailover replicas vote, and elect another primary by themselves
   * @param onPromotion command for a node that begins to lead; empty = none
   * @param onDemotion command for a node that stops leading; empty = none
   * @param syncQuorum replicas that a write waits for in mode {@link ReplicationMode#SYNC}
   * @param heartbeatInterval how often a replica tells the primary where it is when nothing moves
   * @param reconnectDelay between attempts to reach a node that does not answer
   * @param logSize operations, the most that are kept for members that are away or behind
   * @param compareInterval between comparisons of the members' digests
   */
  public record Replication(
      ReplicationRole role,
      Optional<String> primary,
      ReplicationMode mode,
      boolean autoFailover,
      String onPromotion,
      String onDemotion,
      int syncQuorum,
      boolean forwardWrites,
      Duration laggingAfter,
      Duration maxLag,
      boolean compression,
      Duration replicaTimeout,
      Duration heartbeatInterval,
      Duration reconnectDelay,
      long logSize,
      Duration compareInterval) {
    /** One primary with replicas that nobody elects, not consensus. */
    public boolean hasPrimary() {
      return mode != ReplicationMode.CONSENSUS && !autoFailover && role != ReplicationRole.WITNESS;
    }

    /** How many members, the primary included, a write waits for in these modes. */
    public int members() {
      return switch (mode) {
        case CONSENSUS, ASYNC -> 1;
        case SEMI_SYNC -> 2;
        case SYNC -> 1 + syncQuorum;
      };
    }
  }

  /**
   * Consensus and its log.
   *
   * @param electionTimeoutMin always above twice {@code heartbeatInterval}
   * @param electionTimeoutMax always above {@code electionTimeoutMin}
   */
  public record Raft(
      Duration electionTimeoutMin,
      Duration electionTimeoutMax,
      Duration heartbeatInterval,
      Duration requestTimeout,
      long logSegmentSize,
      long logKeepBytes,
      Duration logKeepTime) {}

  /**
   * When members are replaced.
   *
   * @param replaceAfter silence after which a member gives its place to a new node of its name at
   *     another address
   * @param foundAfter how long a first node listens for members that know it before it founds a
   *     cluster alone
   * @param allowBootstrap whether a node without data may bootstrap a new cluster
   */
  public record Membership(Duration replaceAfter, Duration foundAfter, boolean allowBootstrap) {}

  public record State(
      long memtable, long blockCache, long recordCache, long flushBytes, Duration flushInterval) {}

  public record Limits(int valueBytes, int messageBytes) {}

  public record Proposals(int maxQueueOperations, long maxQueueBytes) {}

  /**
   * Bounds of scans, and this node's share of reads.
   *
   * @param weight 0 = clients read elsewhere
   */
  public record Reads(int weight, int maxPinnedPages, Duration pinnedRest) {}

  /**
   * Comparing all data.
   *
   * @param interval zero = only when asked to
   */
  public record Scrub(Duration interval) {}

  /**
   * Sending checkpoints.
   *
   * @param rateBytesPerSecond 0 = no limit
   */
  public record Transfer(long rateBytesPerSecond) {}

  public record Disk(long ballastBytes, long minFreeBytes, Duration stallTimeout) {}

  public record ChangeLog(long operations, long bytes, Duration age) {}

  public record Session(Duration ttl) {}

  /**
   * Backups that nodes make by themselves.
   *
   * @param to the place; empty = none are made
   * @param keep 0 = nothing is deleted
   * @param bytesPerSecond 0 for no rate limit
   * @param keyFile empty = they are not encrypted
   * @param reportUrl empty = nobody is told
   */
  public record Backup(
      String to, Duration every, int keep, long bytesPerSecond, String keyFile, String reportUrl) {
    /** The default rate limit of manual and scheduled backups. */
    public static final int DEFAULT_MIB_PER_SECOND = 64;
  }

  /**
   * Who leads next, and how fast.
   *
   * @param succession this node's place: of nodes with the same log the lowest takes over
   */
  public record Election(
      Duration handoverTimeout, boolean fastFailover, int succession, boolean warmUp) {}

  public NodeConfig {
    members = List.copyOf(members);
    ineffective = List.copyOf(ineffective);
  }

  /**
   * Resolves every key: an override wins over the environment, that over what was configured while
   * the node ran, that over the file, that over the preset and the defaults.
   *
   * @param file YAML, or null for none
   * @param environment all variables; those that begin with QUORATE_ must be known
   * @param overrides by key name, from --set
   * @throws ConfigException with every problem found
   */
  public static NodeConfig load(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    ConfigSources sources = new ConfigSources(file, environment, overrides);
    return of(SettingResolver.resolve(sources), sources);
  }

  /** No other machine can reach this node. */
  public boolean isLocal() {
    return Hosts.isLoopback(listen.host);
  }

  /** It listens to other machines, and tells them to call an address that only this one has. */
  public boolean isAdvertisedInVain() {
    return !isLocal() && Hosts.isLoopback(advertiseHost);
  }

  /** host:port for clients and nodes. */
  public String grpcAddress() {
    return Hosts.address(advertiseHost, listen.grpcPort);
  }

  /** host:port on which the node listens for clients and nodes. */
  public String bindAddress() {
    return Hosts.address(listen.host, listen.grpcPort);
  }

  public String raftAddress() {
    return Hosts.address(advertiseHost, listen.raftPort);
  }

  public String httpAddress() {
    return Hosts.address(advertiseHost, listen.httpPort);
  }

  static NodeConfig of(ResolvedSettings from, ConfigSources sources) {
    return new NodeConfig(
        from.get(SettingCatalog.CLUSTER),
        new Node(
            from.get(SettingCatalog.NODE_NAME),
            from.get(SettingCatalog.NODE_DATA_DIR),
            from.get(SettingCatalog.NODE_INTENDED),
            from.get(SettingCatalog.REGION)),
        new Listen(
            from.get(SettingCatalog.LISTEN_HOST),
            from.get(SettingCatalog.LISTEN_GRPC_PORT),
            from.get(SettingCatalog.LISTEN_RAFT_PORT),
            from.get(SettingCatalog.LISTEN_HTTP_PORT)),
        new Http(from.get(SettingCatalog.HTTP_TOKEN)),
        from.get(SettingCatalog.ADVERTISE_HOST),
        from.get(SettingCatalog.MEMBERS),
        from.get(SettingCatalog.PRESET),
        from.get(SettingCatalog.INSECURE),
        replication(from),
        raft(from),
        new Membership(
            from.get(SettingCatalog.REPLACE_AFTER),
            from.get(SettingCatalog.FOUND_AFTER),
            from.get(SettingCatalog.ALLOW_BOOTSTRAP)),
        new State(
            from.get(SettingCatalog.MEMTABLE),
            from.get(SettingCatalog.BLOCK_CACHE),
            from.get(SettingCatalog.RECORD_CACHE),
            from.get(SettingCatalog.FLUSH_BYTES),
            from.get(SettingCatalog.FLUSH_INTERVAL)),
        new Limits(from.get(SettingCatalog.VALUE_BYTES), from.get(SettingCatalog.MESSAGE_BYTES)),
        new Proposals(
            from.get(SettingCatalog.QUEUE_OPERATIONS), from.get(SettingCatalog.QUEUE_BYTES)),
        new Reads(
            from.get(SettingCatalog.READ_WEIGHT),
            from.get(SettingCatalog.PINNED_PAGES),
            from.get(SettingCatalog.PINNED_REST)),
        new Scrub(from.get(SettingCatalog.SCRUB_INTERVAL)),
        new Transfer(from.get(SettingCatalog.TRANSFER_RATE)),
        new Disk(
            from.get(SettingCatalog.BALLAST_BYTES),
            from.get(SettingCatalog.MIN_FREE_BYTES),
            from.get(SettingCatalog.STALL_TIMEOUT)),
        new ChangeLog(
            from.get(SettingCatalog.CHANGES_OPERATIONS),
            from.get(SettingCatalog.CHANGES_BYTES),
            from.get(SettingCatalog.CHANGES_AGE)),
        new Session(from.get(SettingCatalog.SESSION_TTL)),
        new Backup(
            from.get(SettingCatalog.BACKUP_TO),
            from.get(SettingCatalog.BACKUP_EVERY),
            from.get(SettingCatalog.BACKUP_KEEP),
            from.get(SettingCatalog.BACKUP_RATE),
            from.get(SettingCatalog.BACKUP_KEY_FILE),
            from.get(SettingCatalog.BACKUP_REPORT_URL)),
        new Election(
            from.get(SettingCatalog.HANDOVER_TIMEOUT),
            from.get(SettingCatalog.FAST_FAILOVER),
            from.get(SettingCatalog.SUCCESSION),
            from.get(SettingCatalog.WARM_UP)),
        from.ineffective(),
        from.explicit(),
        sources);
  }

  private static Replication replication(ResolvedSettings from) {
    return new Replication(
        from.get(SettingCatalog.REPLICATION_ROLE),
        from.get(SettingCatalog.PRIMARY_ADDRESS).map(Address::toString),
        from.get(SettingCatalog.REPLICATION_MODE),
        from.get(SettingCatalog.AUTO_FAILOVER),
        from.get(SettingCatalog.ON_PROMOTION),
        from.get(SettingCatalog.ON_DEMOTION),
        from.get(SettingCatalog.SYNC_QUORUM),
        from.get(SettingCatalog.FORWARD_WRITES),
        from.get(SettingCatalog.LAGGING_AFTER),
        from.get(SettingCatalog.MAX_LAG),
        from.get(SettingCatalog.COMPRESSION),
        from.get(SettingCatalog.REPLICA_TIMEOUT),
        from.get(SettingCatalog.REPLICA_HEARTBEAT),
        from.get(SettingCatalog.RECONNECT_DELAY),
        from.get(SettingCatalog.REPLICATION_LOG_SIZE),
        from.get(SettingCatalog.COMPARE_INTERVAL));
  }

  private static Raft raft(ResolvedSettings from) {
    return new Raft(
        from.get(SettingCatalog.ELECTION_TIMEOUT_MIN),
        from.get(SettingCatalog.ELECTION_TIMEOUT_MAX),
        from.get(SettingCatalog.HEARTBEAT_INTERVAL),
        from.get(SettingCatalog.REQUEST_TIMEOUT),
        from.get(SettingCatalog.LOG_SEGMENT_SIZE),
        from.get(SettingCatalog.LOG_KEEP_BYTES),
        from.get(SettingCatalog.LOG_KEEP_TIME));
  }
}
