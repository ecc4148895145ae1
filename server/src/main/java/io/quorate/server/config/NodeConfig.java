package io.quorate.server.config;

import com.google.common.base.Joiner;
import com.google.common.collect.Comparators;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The complete, validated configuration of a node, with one nested record per feature. {@link
 * SettingCatalog} describes each setting, and {@link ConfigExplainer} prints those descriptions.
 * Sizes are in bytes.
 *
 * @param cluster the name of the cluster
 * @param advertiseHost the host at which clients and other nodes reach this node
 * @param members the initial voters; if empty, the node waits to be added to an existing cluster
 * @param insecure whether plaintext is allowed on addresses that other machines can reach
 * @param memory the split of the memory budget, or empty if the node has no budget
 * @param explicitKeys the keys that the operator has set, as opposed to defaults and presets
 * @param warnings warnings about settings that were given but have no effect in this version
 * @param sources the sources from which this configuration was loaded
 */
public record NodeConfig(
    String cluster,
    Node node,
    Listen listen,
    boolean consoleEnabled,
    String advertiseHost,
    List<InitialMember> members,
    Preset preset,
    boolean insecure,
    Replication replication,
    Mirror mirror,
    Raft raft,
    Membership membership,
    State state,
    Optional<MemoryBudget> memory,
    Limits limits,
    Proposals proposals,
    Reads reads,
    Watch watch,
    Scrub scrub,
    Snapshot snapshot,
    Disk disk,
    ChangeLog changeLog,
    Session session,
    Backup backup,
    Election election,
    Tracing tracing,
    Tls tls,
    Auth auth,
    Audit audit,
    LogFormat logFormat,
    Embedder embedder,
    List<String> warnings,
    Set<String> explicitKeys,
    ConfigSources sources) {

  /**
   * The name, data directory, role and region of this node.
   *
   * @param region the region in which the node runs, or an empty string if unspecified
   */
  public record Node(String name, Path dataDir, IntendedRole role, String region) {}

  public record Listen(
      String host, int grpcPort, int raftPort, int httpPort, List<String> httpAllowedHosts) {}

  /**
   * The replication mode, and the thresholds by which the health of replicas is reported.
   *
   * @param role the role of the node at its first start
   * @param primary the {@code host:port} of the member through which a replica discovers the
   *     cluster
   * @param autoFailover whether replicas vote and elect a new primary automatically
   * @param onPromotion the shell command to run when this node becomes leader, or an empty string
   * @param onDemotion the shell command to run when this node stops being leader, or an empty
   *     string
   * @param syncQuorum the number of replicas that a write waits for in {@link ReplicationMode#SYNC}
   *     mode
   * @param heartbeatInterval the interval at which an idle replica reports its position to the
   *     primary
   * @param reconnectDelay the delay between attempts to connect to an unreachable node
   * @param logSize the maximum number of operations retained for offline or lagging members
   * @param corruptCheckInterval the interval between comparisons of the members' digests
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
      Duration lagThreshold,
      Duration maxLag,
      boolean compression,
      Duration replicaTimeout,
      Duration heartbeatInterval,
      Duration reconnectDelay,
      long logSize,
      Duration corruptCheckInterval) {
    /**
     * Returns whether the node uses primary-replica mode with a manually appointed primary rather
     * than an elected one.
     */
    public boolean hasPrimary() {
      return mode != ReplicationMode.CONSENSUS && !autoFailover && role != ReplicationRole.WITNESS;
    }

    /**
     * Returns the number of members, including the primary, that must store a write in a
     * primary-replica mode.
     */
    public int writeQuorumSize() {
      return switch (mode) {
        case CONSENSUS, ASYNC -> 1;
        case SEMI_SYNC -> 2;
        case SYNC -> 1 + syncQuorum;
      };
    }
  }

  /**
   * The Raft timeouts and log retention settings.
   *
   * @param electionTimeoutMin the minimum election timeout; always more than twice {@code
   *     heartbeatInterval}
   * @param electionTimeoutMax the maximum election timeout; always more than {@code
   *     electionTimeoutMin}
   */
  public record Raft(
      Duration electionTimeoutMin,
      Duration electionTimeoutMax,
      Duration heartbeatInterval,
      Duration requestTimeout,
      long logSegmentSize,
      long logRetentionBytes,
      Duration logRetentionTime) {}

  /**
   * The settings for bootstrapping a cluster and replacing members.
   *
   * @param replaceAfter how long a member must be unresponsive before a new node with the same name
   *     at another address replaces it
   * @param bootstrapDelay how long a new node waits to be contacted by existing members before it
   *     bootstraps a single-node cluster
   * @param allowBootstrap whether a node without data may bootstrap a new cluster
   */
  public record Membership(
      Duration replaceAfter, Duration bootstrapDelay, boolean allowBootstrap) {}

  public record State(
      long memtable, long blockCache, long recordCache, long flushBytes, Duration flushInterval) {}

  /**
   * The settings of a mirror or a file-based replica.
   *
   * @param upstreams the {@code host:port} addresses to follow, in order of preference
   * @param fallback whether other nodes may be followed while no configured upstream is available
   * @param repository the backup repository to serve, or an empty string
   * @param clusterId selects one of the clusters in the repository, unless it is empty
   */
  public record Mirror(
      List<String> upstreams,
      boolean fallback,
      long logRetentionBytes,
      String repository,
      String clusterId) {
    /** Returns whether the node is a mirror or a file-based replica, rather than a member. */
    public boolean isEnabled() {
      return !upstreams.isEmpty() || !repository.isEmpty();
    }
  }

  /**
   * The limits on requests and connections.
   *
   * @param connections the limits of each of the two client ports
   */
  public record Limits(
      int valueBytes, int messageBytes, ClientLimits connections, ClientLimits lockWaits) {
    public static final ClientLimits DEFAULT_CONNECTIONS = new ClientLimits(10_000, 10_000);
  }

  /** How many of a resource one client may hold, and all clients together. */
  public record ClientLimits(int perClient, int total) {}

  public record Proposals(int maxQueueOperations, long maxQueueBytes, int batchSize) {}

  /**
   * The read settings: this node's share of load-balanced reads, and the limits on scan cursors.
   *
   * @param weight the node's share of reads relative to other nodes; 0 directs clients to other
   *     nodes
   */
  public record Reads(int weight, int maxCursors, Duration cursorTimeout) {}

  /**
   * The limits on open watches.
   *
   * @param maxPerClient the limit for each user, and for each host whose callers have no user
   */
  public record Watch(int maxPerConnection, int maxPerClient, int maxPerNode) {}

  /**
   * The schedule of scrubs, which compare all data between members.
   *
   * @param interval the time between scrubs; zero disables scheduled scrubs
   */
  public record Scrub(Duration interval) {}

  /**
   * The settings for sending snapshots to other nodes.
   *
   * @param rateBytesPerSecond the rate limit; 0 means no limit
   */
  public record Snapshot(long rateBytesPerSecond) {}

  public record Disk(long ballastBytes, long minFreeBytes, Duration stallTimeout) {}

  public record ChangeLog(long operations, long bytes, Duration age) {}

  public record Session(Duration ttl) {}

  /**
   * The settings of scheduled backups and of the continuous archive.
   *
   * @param repository the backup repository; an empty string disables scheduled backups
   * @param retention the number of scheduled backups to retain; 0 disables pruning
   * @param bytesPerSecond the rate limit; 0 means no limit
   * @param keyFile the file with the encryption key; an empty string disables encryption
   * @param pingUrl the URL to request after each successful backup, or an empty string
   * @param archive whether the log is continuously archived to the repository
   * @param sharedRepository whether the repository may belong to an unrelated cluster
   */
  public record Backup(
      String repository,
      Duration interval,
      int retention,
      long bytesPerSecond,
      String keyFile,
      String pingUrl,
      boolean archive,
      Duration archiveInterval,
      boolean sharedRepository) {
    /** The default rate limit of manual and scheduled backups. */
    public static final int DEFAULT_MIB_PER_SECOND = 64;
  }

  /**
   * The settings for leader election and leadership transfer.
   *
   * @param priority this node's election priority; among nodes with equal logs, the lowest value
   *     wins
   */
  public record Election(
      Duration transferTimeout, boolean fastFailover, int priority, boolean warmUp) {}

  /**
   * The settings for exporting traces.
   *
   * @param endpoint the URL of the OTLP collector; an empty string disables tracing
   * @param sampleRatio the fraction of the requests without a trace context that are traced
   */
  public record Tracing(String endpoint, double sampleRatio) {}

  /** The TLS mode and files. The peer files default to the main ones. */
  public record Tls(
      TlsMode mode,
      Optional<Path> cert,
      Optional<Path> key,
      Optional<Path> ca,
      Optional<Path> peerCert,
      Optional<Path> peerKey,
      Optional<Path> peerCa,
      Duration reloadInterval) {}

  /**
   * The access control settings of this node.
   *
   * @param required whether access control is enforced regardless of the replicated policy
   * @param requestsPerSecond the default rate limit of a user; 0 means no limit
   * @param maxStreams the default concurrency limit of a user; 0 means no limit
   */
  public record Auth(boolean required, int requestsPerSecond, int maxStreams) {}

  /** The audit log's file, and the size at which it is rotated. */
  public record Audit(Path path, long maxBytes) {}

  /**
   * The credentials and limits for calling the embedders of collections.
   *
   * @param keyUrl the URL prefix of the embedders that receive the key; not empty if there is a key
   * @param maxRequests the maximum number of concurrent calls to one embedder
   */
  public record Embedder(
      Optional<Path> keyFile, String keyUrl, Duration timeout, int maxRequests) {}

  public NodeConfig {
    members = List.copyOf(members);
    warnings = List.copyOf(warnings);
  }

  /**
   * Loads and validates the configuration. In order of precedence, values come from the overrides,
   * the environment, the settings saved at run time, the file, the preset and the defaults.
   *
   * @param file the YAML configuration file, or null if there is none
   * @param environment all environment variables; unknown ones that start with {@code QUORATE_} are
   *     errors
   * @param overrides the values of {@code --set} flags, by key
   * @throws ConfigException if the configuration is invalid; it lists all problems
   */
  public static NodeConfig load(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    return load(new ConfigSources(file, environment, overrides));
  }

  /**
   * Loads the configuration of a node that owns its process, which provides the default memory
   * budget and the heap size. Without any settings, the result is a {@linkplain #isDevelopment
   * development node}.
   *
   * @throws ConfigException if the configuration is invalid; it lists all problems
   */
  public static NodeConfig load(
      @Nullable Path file,
      Map<String, String> environment,
      Map<String, String> overrides,
      ProcessMemory process) {
    return load(
        DevelopmentSettings.appliesTo(file, environment, overrides)
            ? ConfigSources.development(process)
            : new ConfigSources(file, environment, overrides, process));
  }

  private static NodeConfig load(ConfigSources sources) {
    return of(SettingResolver.resolve(sources), sources);
  }

  /**
   * Returns the log format in which to report that {@link #load} has failed. This is the configured
   * format if that setting is valid, whatever is wrong with the others.
   */
  public static LogFormat logFormatOf(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    try {
      return SettingResolver.resolveAlone(
              new ConfigSources(file, environment, overrides), SettingCatalog.LOG_FORMAT)
          .orElse(LogFormat.TEXT);
    } catch (ConfigException e) {
      // The file cannot be read or parsed, but the other sources may set the format.
      return file == null ? LogFormat.TEXT : logFormatOf(null, environment, overrides);
    }
  }

  /** Returns all settings as they were loaded, even if the file has changed since then. */
  public List<EffectiveSetting> effectiveSettings() {
    return sources.effectiveSettings();
  }

  /**
   * Returns the configuration with which this mirror runs after its promotion, as the first voter
   * of a new cluster. The result warns that the mirror settings should be replaced.
   *
   * @throws ConfigException if the settings are not valid for a member
   */
  public NodeConfig asPromotedMirror() {
    var member = new TreeMap<String, String>();
    // These settings have other defaults on a member than on a mirror.
    member.put(SettingCatalog.NODE_NAME.name(), node.name);
    member.put(SettingCatalog.NODE_DATA_DIR.name(), node.dataDir.toString());
    member.put(SettingCatalog.LISTEN_HOST.name(), listen.host);
    member.put(SettingCatalog.ADVERTISE_HOST.name(), advertiseHost);
    member.put(SettingCatalog.MEMBERS.name(), node.name + "=" + grpcAddress());
    member.put("membership.allow_bootstrap", "false");
    String advice =
        "this mirror was promoted, so it runs as a member and ignores its mirror settings; replace"
            + " them with: "
            + Joiner.on(", ").withKeyValueSeparator(": ").join(member);
    member.put(MirrorSettings.UPSTREAMS.name(), "");
    member.put(MirrorSettings.REPOSITORY.name(), "");
    ConfigSources promoted = sources.with(member);
    ResolvedSettings settings = SettingResolver.resolve(promoted);
    settings.warnings().add(advice);
    return of(settings, promoted);
  }

  /** Returns the heap for caching closed Raft log segments, in bytes. */
  public long logCacheBytes() {
    long bytes = TuningConstants.of(preset).logCacheBytes();
    return memory.map(budget -> budget.logCacheBytes(bytes)).orElse(bytes);
  }

  /** Returns whether this is the single node that a server runs if it is given no settings. */
  public boolean isDevelopment() {
    return sources.isDevelopment();
  }

  /** Returns whether the node listens only on loopback, so that other machines cannot reach it. */
  public boolean isLocal() {
    return HostNames.isLoopback(listen.host);
  }

  /**
   * Returns whether the node accepts connections from other machines but advertises a loopback
   * address, which those machines cannot reach.
   */
  public boolean advertisesUnreachableAddress() {
    return !isLocal() && HostNames.isLoopback(advertiseHost);
  }

  /** Returns the advertised gRPC address for clients and other nodes, as {@code host:port}. */
  public String grpcAddress() {
    return HostNames.address(advertiseHost, listen.grpcPort);
  }

  /** Returns the address that the gRPC server binds to, as {@code host:port}. */
  public String bindAddress() {
    return HostNames.address(listen.host, listen.grpcPort);
  }

  public String raftAddress() {
    return HostNames.address(advertiseHost, listen.raftPort);
  }

  public String httpAddress() {
    return HostNames.address(advertiseHost, listen.httpPort);
  }

  static NodeConfig of(ResolvedSettings settings, ConfigSources sources) {
    return new NodeConfig(
        settings.get(SettingCatalog.CLUSTER),
        new Node(
            settings.get(SettingCatalog.NODE_NAME),
            settings.get(SettingCatalog.NODE_DATA_DIR),
            settings.get(SettingCatalog.NODE_ROLE),
            settings.get(SettingCatalog.REGION)),
        new Listen(
            settings.get(SettingCatalog.LISTEN_HOST),
            settings.get(SettingCatalog.LISTEN_GRPC_PORT),
            settings.get(SettingCatalog.LISTEN_RAFT_PORT),
            settings.get(SettingCatalog.LISTEN_HTTP_PORT),
            settings.get(SettingCatalog.LISTEN_HTTP_ALLOWED_HOSTS)),
        settings.get(SettingCatalog.CONSOLE_ENABLED),
        settings.get(SettingCatalog.ADVERTISE_HOST),
        settings.get(SettingCatalog.MEMBERS),
        settings.get(SettingCatalog.PRESET),
        settings.get(SettingCatalog.INSECURE),
        replication(settings),
        MirrorSettings.of(settings),
        raft(settings),
        new Membership(
            settings.get(SettingCatalog.REPLACE_AFTER),
            settings.get(SettingCatalog.BOOTSTRAP_DELAY),
            settings.get(SettingCatalog.ALLOW_BOOTSTRAP)),
        new State(
            settings.get(SettingCatalog.MEMTABLE),
            settings.get(SettingCatalog.BLOCK_CACHE),
            settings.get(SettingCatalog.RECORD_CACHE),
            settings.get(SettingCatalog.FLUSH_BYTES),
            settings.get(SettingCatalog.FLUSH_INTERVAL)),
        MemoryBudget.of(settings, sources.process()),
        new Limits(
            settings.get(SettingCatalog.VALUE_BYTES),
            settings.get(SettingCatalog.MESSAGE_BYTES),
            new ClientLimits(
                settings.get(SettingCatalog.CONNECTIONS_PER_CLIENT),
                settings.get(SettingCatalog.CONNECTIONS)),
            new ClientLimits(
                settings.get(SettingCatalog.LOCK_WAITS_PER_CLIENT),
                settings.get(SettingCatalog.LOCK_WAITS_PER_NODE))),
        new Proposals(
            settings.get(SettingCatalog.QUEUE_OPERATIONS),
            settings.get(SettingCatalog.QUEUE_BYTES),
            settings.get(SettingCatalog.BATCH_SIZE)),
        new Reads(
            settings.get(SettingCatalog.READ_WEIGHT),
            settings.get(SettingCatalog.MAX_CURSORS),
            settings.get(SettingCatalog.CURSOR_TIMEOUT)),
        new Watch(
            settings.get(SettingCatalog.WATCHES_PER_CONNECTION),
            settings.get(SettingCatalog.WATCHES_PER_CLIENT),
            settings.get(SettingCatalog.WATCHES_PER_NODE)),
        new Scrub(settings.get(SettingCatalog.SCRUB_INTERVAL)),
        new Snapshot(settings.get(SettingCatalog.SNAPSHOT_RATE)),
        new Disk(
            settings.get(SettingCatalog.BALLAST_BYTES),
            settings.get(SettingCatalog.MIN_FREE_BYTES),
            settings.get(SettingCatalog.STALL_TIMEOUT)),
        new ChangeLog(
            settings.get(SettingCatalog.CHANGE_LOG_OPERATIONS),
            settings.get(SettingCatalog.CHANGE_LOG_BYTES),
            settings.get(SettingCatalog.CHANGE_LOG_AGE)),
        new Session(settings.get(SettingCatalog.SESSION_TTL)),
        new Backup(
            settings.get(SettingCatalog.BACKUP_REPOSITORY),
            settings.get(SettingCatalog.BACKUP_INTERVAL),
            settings.get(SettingCatalog.BACKUP_RETENTION),
            settings.get(SettingCatalog.BACKUP_RATE),
            settings.get(SettingCatalog.BACKUP_KEY_FILE),
            settings.get(SettingCatalog.BACKUP_PING_URL),
            settings.get(SettingCatalog.BACKUP_ARCHIVE),
            settings.get(SettingCatalog.BACKUP_ARCHIVE_INTERVAL),
            settings.get(SettingCatalog.BACKUP_SHARED_REPOSITORY)),
        new Election(
            settings.get(SettingCatalog.LEADER_TRANSFER_TIMEOUT),
            settings.get(SettingCatalog.FAST_FAILOVER),
            settings.get(SettingCatalog.ELECTION_PRIORITY),
            settings.get(SettingCatalog.WARM_UP)),
        TracingSettings.of(settings),
        new Tls(
            settings.get(SecuritySettings.TLS_MODE),
            settings.get(SecuritySettings.TLS_CERT),
            settings.get(SecuritySettings.TLS_KEY),
            settings.get(SecuritySettings.TLS_CA),
            settings.get(SecuritySettings.TLS_PEER_CERT),
            settings.get(SecuritySettings.TLS_PEER_KEY),
            settings.get(SecuritySettings.TLS_PEER_CA),
            settings.get(SecuritySettings.TLS_RELOAD_INTERVAL)),
        new Auth(
            settings.get(SecuritySettings.AUTH_REQUIRED),
            settings.get(SecuritySettings.AUTH_REQUESTS_PER_SECOND),
            settings.get(SecuritySettings.AUTH_MAX_STREAMS)),
        new Audit(
            settings.get(SettingCatalog.AUDIT_PATH), settings.get(SettingCatalog.AUDIT_MAX_BYTES)),
        settings.get(SettingCatalog.LOG_FORMAT),
        EmbedderSettings.of(settings),
        settings.warnings(),
        settings.explicit(),
        sources.resolvedTo(settings));
  }

  private static Replication replication(ResolvedSettings settings) {
    return new Replication(
        settings.get(SettingCatalog.REPLICATION_ROLE),
        settings.get(SettingCatalog.PRIMARY_ADDRESS).map(Address::toString),
        settings.get(SettingCatalog.REPLICATION_MODE),
        settings.get(SettingCatalog.AUTO_FAILOVER),
        settings.get(SettingCatalog.ON_PROMOTION),
        settings.get(SettingCatalog.ON_DEMOTION),
        settings.get(SettingCatalog.SYNC_QUORUM),
        settings.get(SettingCatalog.FORWARD_WRITES),
        settings.get(SettingCatalog.LAG_THRESHOLD),
        settings.get(SettingCatalog.MAX_LAG),
        settings.get(SettingCatalog.COMPRESSION),
        settings.get(SettingCatalog.REPLICA_TIMEOUT),
        settings.get(SettingCatalog.REPLICA_HEARTBEAT),
        settings.get(SettingCatalog.RECONNECT_DELAY),
        settings.get(SettingCatalog.REPLICATION_LOG_SIZE),
        settings.get(SettingCatalog.CORRUPT_CHECK_INTERVAL));
  }

  private static Raft raft(ResolvedSettings settings) {
    return new Raft(
        settings.get(SettingCatalog.ELECTION_TIMEOUT_MIN),
        settings.get(SettingCatalog.ELECTION_TIMEOUT_MAX),
        Comparators.min(
            settings.get(SettingCatalog.HEARTBEAT_INTERVAL),
            settings.get(SettingCatalog.SYNC_INTERVAL)),
        settings.get(SettingCatalog.REQUEST_TIMEOUT),
        settings.get(SettingCatalog.LOG_SEGMENT_SIZE),
        settings.get(SettingCatalog.LOG_RETENTION_BYTES),
        settings.get(SettingCatalog.LOG_RETENTION_TIME));
  }
}
