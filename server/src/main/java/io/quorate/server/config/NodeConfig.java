package io.quorate.server.config;

import com.google.common.base.Joiner;
import com.google.common.collect.Comparators;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The complete, validated configuration of a node. {@link #get} reads a setting, and the other
 * methods return the values that are needed most often or that combine several settings. Sizes are
 * in bytes. Immutable.
 */
public final class NodeConfig {
  private final ResolvedSettings settings;
  private final ConfigSources sources;
  private final @Nullable NodeConfig beforePromotion;
  private final Optional<MemoryBudget> memory;
  private final List<?> interceptors;

  NodeConfig(ResolvedSettings settings, ConfigSources sources) {
    this(settings, sources, List.of(), null);
  }

  private NodeConfig(
      ResolvedSettings settings,
      ConfigSources sources,
      List<?> interceptors,
      @Nullable NodeConfig beforePromotion) {
    this.beforePromotion = beforePromotion;
    this.interceptors = List.copyOf(interceptors);
    this.settings = settings;
    this.sources = sources;
    this.memory = MemoryBudget.of(settings, sources.process());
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
    return new NodeConfig(SettingResolver.resolve(sources), sources);
  }

  /**
   * Returns the log format in which to report that {@link #load} has failed. This is the configured
   * format if that setting is valid, whatever is wrong with the others.
   */
  public static LogFormat logFormatOf(
      @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
    try {
      return SettingResolver.resolveAlone(
              new ConfigSources(file, environment, overrides), MonitoringSettings.LOG_FORMAT)
          .orElse(LogFormat.TEXT);
    } catch (ConfigException e) {
      // The file cannot be read or parsed, but the other sources may set the format.
      return file == null ? LogFormat.TEXT : logFormatOf(null, environment, overrides);
    }
  }

  /**
   * Returns a copy with interceptors, through which a test injects faults into an otherwise
   * unchanged node. No setting can add one. The node recognizes {@code KvApi.Interceptor}, {@code
   * DiskProbe.Interceptor}, gRPC's client and server interceptors, and the server interceptors of
   * Ratis' copy of gRPC.
   */
  public NodeConfig withInterceptors(List<?> added) {
    return new NodeConfig(settings, sources, added, beforePromotion);
  }

  /** Returns the {@linkplain #withInterceptors interceptors} of one type. */
  public <T> List<T> interceptors(Class<T> type) {
    return interceptors.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the value of a setting. This is an array access, so hot paths may call it. */
  public <T> T get(Setting<T> key) {
    return settings.get(key);
  }

  /** Returns whether the operator has set the value, as opposed to a default or a preset. */
  public boolean isExplicit(Setting<?> key) {
    return settings.isExplicit(key);
  }

  /** Returns the warnings about settings that were given but have no effect. */
  public List<String> warnings() {
    return List.copyOf(settings.warnings());
  }

  ConfigSources sources() {
    return sources;
  }

  String print(Setting<?> key) {
    return settings.print(key);
  }

  /** Returns the files from which the configuration is loaded. They need not exist. */
  public List<Path> files() {
    Path file = sources.file();
    Path saved = new StoredNodeConfig(dataDir()).settingsFile();
    return file == null ? List.of(saved) : List.of(file, saved);
  }

  /**
   * Loads the {@link #files} again, with the same flags and environment variables.
   *
   * @throws ConfigException if the configuration has become invalid
   */
  public NodeConfig reload() {
    if (beforePromotion == null) {
      return load(sources);
    }
    NodeConfig next = beforePromotion.reload();
    return next.isMirror() ? next.asPromotedMirror() : next;
  }

  /**
   * Returns the keys of the settings that need a restart to take their values in {@code next}.
   * Omits defaults that follow from another change, settings that matter only during startup, and
   * those that the cluster's state overrides.
   */
  public List<String> pendingRestart(NodeConfig next) {
    List<Setting<?>> exempt =
        List.of(
            NodeSettings.MEMBERS,
            NodeSettings.ALLOW_BOOTSTRAP,
            NodeSettings.BOOTSTRAP_DELAY,
            NodeSettings.ROLE,
            ReplicationSettings.ROLE,
            ReplicationSettings.MODE,
            ReplicationSettings.SYNC_QUORUM,
            ReplicationSettings.AUTO_FAILOVER,
            MonitoringSettings.LOG_LEVEL);
    return SettingCatalog.ALL.stream()
        .filter(key -> !exempt.contains(key) && (isExplicit(key) || next.isExplicit(key)))
        .filter(key -> !get(key).equals(next.get(key)))
        .map(Setting::name)
        .toList();
  }

  /** Returns all settings as they were loaded, even if the file has changed since then. */
  public List<EffectiveSetting> effectiveSettings() {
    return SettingCatalog.ALL.stream()
        .map(key ->
            new EffectiveSetting(key.name(), settings.print(key), settings.source(key).text()))
        .toList();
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
    member.put(NodeSettings.NAME.name(), nodeName());
    member.put(NodeSettings.DATA_DIR.name(), dataDir().toString());
    member.put(NetworkSettings.LISTEN_HOST.name(), get(NetworkSettings.LISTEN_HOST));
    member.put(NetworkSettings.ADVERTISE_HOST.name(), advertiseHost());
    member.put(NodeSettings.MEMBERS.name(), nodeName() + "=" + grpcAddress());
    member.put(NodeSettings.ALLOW_BOOTSTRAP.name(), "false");
    String advice =
        "this mirror was promoted, so it runs as a member and ignores its mirror settings; replace"
            + " them with: "
            + Joiner.on(", ").withKeyValueSeparator(": ").join(member);
    member.put(MirrorSettings.UPSTREAMS.name(), "");
    member.put(MirrorSettings.REPOSITORY.name(), "");
    ConfigSources promoted = sources.with(member);
    ResolvedSettings settings = SettingResolver.resolve(promoted);
    settings.warnings().add(advice);
    return new NodeConfig(settings, promoted, interceptors, this);
  }

  public String cluster() {
    return get(NodeSettings.CLUSTER);
  }

  public String nodeName() {
    return get(NodeSettings.NAME);
  }

  public Path dataDir() {
    return get(NodeSettings.DATA_DIR);
  }

  /**
   * Returns the data directories next to this node's that belong to a member with the same gRPC or
   * HTTP address.
   */
  public List<Path> otherDataDirsOfThisAddress() {
    return DefaultDataDirectory.withSameAddress(dataDir(), settings);
  }

  /** Returns whether the operator has left the choice of the data directory to the node. */
  public boolean hasDefaultDataDir() {
    return isDevelopment()
        || settings.source(NodeSettings.DATA_DIR).equals(DefaultDataDirectory.SOURCE);
  }

  /** Returns the initial voters. If there are none, the node waits to be added to a cluster. */
  public List<InitialMember> members() {
    return get(NodeSettings.MEMBERS);
  }

  /** Returns the {@code host:port} of the member through which a replica discovers the cluster. */
  public Optional<String> primaryAddress() {
    return get(ReplicationSettings.PRIMARY_ADDRESS)
        .filter(_ -> get(ReplicationSettings.ROLE) != ReplicationRole.PRIMARY)
        .map(Address::toString);
  }

  /**
   * Returns whether the node uses primary-replica mode with a manually appointed primary rather
   * than an elected one.
   */
  public boolean hasPrimary() {
    return get(ReplicationSettings.MODE) != ReplicationMode.CONSENSUS
        && !get(ReplicationSettings.AUTO_FAILOVER)
        && get(ReplicationSettings.ROLE) != ReplicationRole.WITNESS;
  }

  /**
   * Returns the number of members, including the primary, that must store a write in a
   * primary-replica mode.
   */
  public int writeQuorumSize() {
    return switch (get(ReplicationSettings.MODE)) {
      case CONSENSUS, ASYNC -> 1;
      case SEMI_SYNC -> 2;
      case SYNC -> 1 + get(ReplicationSettings.SYNC_QUORUM);
    };
  }

  /** Returns the leader's heartbeat interval, which is below half of the election timeout. */
  public Duration raftHeartbeatInterval() {
    return Comparators.min(
        get(ElectionSettings.HEARTBEAT_INTERVAL), get(ReplicationSettings.SYNC_INTERVAL));
  }

  /**
   * Returns the highest value to which the maximum election timeout adapts. It equals that maximum
   * if the timeouts are fixed.
   */
  public Duration electionTimeoutLimit() {
    boolean fixed =
        (isExplicit(ElectionSettings.TIMEOUT_MIN) || isExplicit(ElectionSettings.TIMEOUT_MAX))
            && !isExplicit(ElectionSettings.TIMEOUT_LIMIT);
    return get(fixed ? ElectionSettings.TIMEOUT_MAX : ElectionSettings.TIMEOUT_LIMIT);
  }

  /** Returns whether the node is a mirror or a file-based replica, rather than a member. */
  public boolean isMirror() {
    return MirrorSettings.isMirror(settings);
  }

  /** Returns the {@code host:port} addresses that a mirror follows, in order of preference. */
  public List<String> upstreams() {
    return get(MirrorSettings.UPSTREAMS).stream().map(Address::toString).toList();
  }

  /** Returns the connection limits of each of the two client ports. */
  public ClientLimits connectionLimits() {
    return new ClientLimits(
        get(NetworkSettings.MAX_CONNECTIONS_PER_CLIENT), get(NetworkSettings.MAX_CONNECTIONS));
  }

  public ClientLimits lockWaitLimits() {
    return new ClientLimits(
        get(RequestSettings.LOCK_WAITS_PER_CLIENT), get(RequestSettings.LOCK_WAITS_PER_NODE));
  }

  /** Returns the split of the memory budget, or empty if the node has no budget. */
  public Optional<MemoryBudget> memory() {
    return memory;
  }

  /** Returns the heap for caching closed Raft log segments, in bytes. */
  public long logCacheBytes() {
    long bytes = TuningConstants.of(get(NodeSettings.PRESET)).logCacheBytes();
    return memory.map(budget -> budget.logCacheBytes(bytes)).orElse(bytes);
  }

  /** Returns whether this is the single node that a server runs if it is given no settings. */
  public boolean isDevelopment() {
    return sources.isDevelopment();
  }

  /** Returns whether the node listens only on loopback, so that other machines cannot reach it. */
  public boolean isLocal() {
    return HostNames.isLoopback(get(NetworkSettings.LISTEN_HOST));
  }

  /**
   * Returns whether the node accepts connections from other machines but advertises a loopback
   * address, which those machines cannot reach.
   */
  public boolean advertisesUnreachableAddress() {
    return !isLocal() && HostNames.isLoopback(advertiseHost());
  }

  public String advertiseHost() {
    return get(NetworkSettings.ADVERTISE_HOST);
  }

  /** Returns the advertised gRPC address for clients and other nodes, as {@code host:port}. */
  public String grpcAddress() {
    return HostNames.address(advertiseHost(), get(NetworkSettings.GRPC_PORT));
  }

  /** Returns the address that the gRPC server binds to, as {@code host:port}. */
  public String bindAddress() {
    return HostNames.address(get(NetworkSettings.LISTEN_HOST), get(NetworkSettings.GRPC_PORT));
  }

  public String raftAddress() {
    return HostNames.address(advertiseHost(), get(NetworkSettings.RAFT_PORT));
  }

  public String httpAddress() {
    return HostNames.address(advertiseHost(), get(NetworkSettings.HTTP_PORT));
  }

  /** Returns the advertised address of etcd's API, or an empty string if it is off. */
  public String etcdAddress() {
    return get(EtcdSettings.ENABLED)
        ? HostNames.address(advertiseHost(), get(NetworkSettings.ETCD_PORT))
        : "";
  }
}
