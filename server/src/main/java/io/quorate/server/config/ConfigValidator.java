package io.quorate.server.config;

import static io.quorate.server.config.NetworkSettings.ADVERTISE_HOST;
import static io.quorate.server.config.NetworkSettings.ETCD_PORT;
import static io.quorate.server.config.NetworkSettings.GRPC_PORT;
import static io.quorate.server.config.NetworkSettings.HTTP_PORT;
import static io.quorate.server.config.NetworkSettings.INSECURE;
import static io.quorate.server.config.NetworkSettings.LISTEN_HOST;
import static io.quorate.server.config.NetworkSettings.RAFT_PORT;
import static io.quorate.server.config.NodeSettings.MEMBERS;
import static io.quorate.server.config.NodeSettings.MEMORY_BUDGET;
import static io.quorate.server.config.ReplicationSettings.AUTO_FAILOVER;
import static io.quorate.server.config.ReplicationSettings.PRIMARY_ADDRESS;
import static io.quorate.server.config.ReplicationSettings.REPLICA_TIMEOUT;
import static io.quorate.server.config.ReplicationSettings.SYNC_QUORUM;
import static io.quorate.server.config.SecuritySettings.*;
import static io.quorate.server.config.SecuritySettings.AUTH_REQUIRED;
import static io.quorate.server.config.SecuritySettings.TLS_CA;
import static io.quorate.server.config.SecuritySettings.TLS_CERT;
import static io.quorate.server.config.SecuritySettings.TLS_CLIENT_CERT_AUTH;
import static io.quorate.server.config.SecuritySettings.TLS_KEY;
import static io.quorate.server.config.SecuritySettings.TLS_MODE;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_CA;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_CERT;
import static io.quorate.server.config.SecuritySettings.TLS_PEER_KEY;
import static io.quorate.server.config.SettingCatalog.*;
import static io.quorate.server.config.StorageSettings.BLOCK_CACHE;
import static io.quorate.server.config.StorageSettings.FLUSH_BYTES;
import static io.quorate.server.config.StorageSettings.HEADER_TABLE;
import static io.quorate.server.config.StorageSettings.LOG_SEGMENT_SIZE;
import static io.quorate.server.config.StorageSettings.MEMTABLE;
import static io.quorate.server.config.StorageSettings.RECORD_CACHE;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks constraints that involve several settings. A constraint is skipped if one of its settings
 * is missing or invalid, because that error has already been reported.
 */
final class ConfigValidator {
  private final ResolvedSettings settings;
  private final List<String> problems;

  private ConfigValidator(ResolvedSettings settings, List<String> problems) {
    this.settings = settings;
    this.problems = problems;
  }

  /** Adds a message to {@code problems} for each violated constraint. */
  static void check(
      ResolvedSettings settings,
      boolean hasSavedRole,
      ProcessMemory process,
      List<String> problems) {
    ConfigValidator validator = new ConfigValidator(settings, problems);
    validator.checkAddresses();
    validator.checkTls();
    validator.checkMembers();
    validator.checkRole(hasSavedRole);
    validator.checkMirror();
    validator.checkReplicas();
    validator.checkRaft();
    validator.checkSizes();
    validator.checkMemory(process);
    validator.checkArchive();
    validator.checkEmbedder();
    validator.checkEtcd();
    validator.checkLibrary(BackupSettings.REPOSITORY, "s3://", OptionalLibrary.S3);
    validator.checkLibrary(MirrorSettings.REPOSITORY, "s3://", OptionalLibrary.S3);
    validator.checkLibrary(MonitoringSettings.TRACING_ENDPOINT, "http", OptionalLibrary.TRACING);
  }

  private void checkLibrary(Setting<String> key, String scheme, OptionalLibrary library) {
    if (areResolved(key) && get(key).regionMatches(true, 0, scheme, 0, scheme.length())) {
      library.problem().ifPresent(problem -> addProblem(key, problem));
    }
  }

  private void checkArchive() {
    if (areResolved(BackupSettings.ARCHIVE, BackupSettings.REPOSITORY)
        && get(BackupSettings.ARCHIVE)
        && get(BackupSettings.REPOSITORY).isEmpty()) {
      addProblem(
          BackupSettings.ARCHIVE, "requires backup.repository, a directory or s3://BUCKET/PREFIX");
    }
  }

  private void checkEtcd() {
    if (areResolved(ReplicationSettings.MODE)
        && get(ReplicationSettings.MODE) != ReplicationMode.CONSENSUS) {
      checkEquals(
          EtcdSettings.ENABLED,
          false,
          "%s; replication.mode is %s, so remove this setting"
              .formatted(EtcdSettings.NEEDS_CONSENSUS, print(ReplicationSettings.MODE)));
    }
  }

  private void checkEmbedder() {
    if (areResolved(EmbedderSettings.KEY_FILE, EmbedderSettings.KEY_URL)
        && get(EmbedderSettings.KEY_FILE).isPresent()
        && get(EmbedderSettings.KEY_URL).isEmpty()) {
      addProblem(
          EmbedderSettings.KEY_FILE,
          "requires embedder.key_url, the URL prefix to which the key may be sent");
    }
  }

  private void checkAddresses() {
    if (areResolved(LISTEN_HOST, INSECURE, TLS_MODE, TLS_CERT)
        && !get(INSECURE)
        && get(TLS_MODE).acceptsPlaintext()
        && !HostNames.isLoopback(get(LISTEN_HOST))) {
      addProblem(
          LISTEN_HOST,
          "other machines can reach this address, and %s, listen on 127.0.0.1, or allow plaintext with insecure: true (QUORATE_INSECURE=true)"
              .formatted(
                  get(TLS_CERT).isEmpty()
                      ? "TLS is not configured: set tls.cert_path and tls.key_path (see `quorate"
                          + " certs create`)"
                      : "tls.mode %s accepts plaintext: set tls.mode to require"
                          .formatted(print(TLS_MODE))));
    }
    if (areResolved(ADVERTISE_HOST) && HostNames.isWildcard(get(ADVERTISE_HOST))) {
      addProblem(
          ADVERTISE_HOST,
          "a wildcard address cannot be connected to: set advertise_host to a name or address that"
              + " the other nodes can reach");
    }
    Map<Integer, Setting<?>> ports = new HashMap<>();
    boolean etcd = areResolved(EtcdSettings.ENABLED) && get(EtcdSettings.ENABLED);
    for (Setting<Integer> key : List.of(GRPC_PORT, RAFT_PORT, HTTP_PORT, ETCD_PORT)) {
      boolean used = areResolved(key) && (etcd || !key.equals(ETCD_PORT));
      Setting<?> other = used ? ports.putIfAbsent(get(key), key) : null;
      if (other != null) {
        addProblem(key, other.name() + " uses the same port (" + settings.source(other) + ")");
      }
    }
  }

  private void checkTls() {
    if (!areResolved(
        TLS_MODE, TLS_CERT, TLS_KEY, TLS_CA, TLS_PEER_CERT, TLS_PEER_KEY, TLS_PEER_CA)) {
      return;
    }
    checkRequires(TLS_CERT, TLS_KEY);
    checkRequires(TLS_PEER_CERT, TLS_PEER_KEY);
    checkRequires(TLS_PEER_KEY, TLS_PEER_CERT);
    Stream.of(TLS_KEY, TLS_CA, TLS_PEER_CERT, TLS_PEER_CA)
        .forEach(file -> checkRequires(file, TLS_CERT));
    if (get(TLS_MODE).acceptsTls() && get(TLS_CERT).isEmpty()) {
      addProblem(TLS_MODE, "needs a certificate: set tls.cert_path and tls.key_path");
    }
    for (Setting<Boolean> key : List.of(AUTH_REQUIRED, TLS_CLIENT_CERT_AUTH)) {
      if (areResolved(key) && get(key) && get(TLS_MODE).acceptsPlaintext()) {
        addProblem(
            key,
            "needs tls.mode: require, because a plaintext connection can act as a node, but"
                + " tls.mode is "
                + print(TLS_MODE));
      }
    }
  }

  private void checkRequires(Setting<Optional<Path>> file, Setting<Optional<Path>> required) {
    if (isSet(file) && !isSet(required)) {
      addProblem(file, "must be set together with " + required.name());
    }
  }

  /** Returns whether a file was named explicitly, rather than inherited from another setting. */
  private boolean isSet(Setting<Optional<Path>> file) {
    return settings.isExplicit(file) && get(file).isPresent();
  }

  private void checkMembers() {
    if (!areResolved(MEMBERS)) {
      return;
    }
    checkUnique("name", InitialMember::name);
    checkUnique("address", InitialMember::address);
    if (!areResolved(NodeSettings.NAME, ADVERTISE_HOST, GRPC_PORT, NodeSettings.ROLE)) {
      return;
    }
    InitialMember self =
        get(MEMBERS).stream()
            .filter(member -> member.name().equals(get(NodeSettings.NAME)))
            .findFirst()
            .orElse(null);
    if (self == null) {
      return;
    }
    String address = HostNames.address(get(ADVERTISE_HOST), get(GRPC_PORT));
    if (!self.address().equals(address)) {
      addProblem(
          MEMBERS,
          "lists this node at "
              + self.address()
              + ", but the node advertises "
              + address
              + " (advertise_host, listen.grpc_port); update the entry if this node moves or"
              + " replaces that member, or else choose another node.name");
    }
    if (get(NodeSettings.ROLE) != IntendedRole.VOTER) {
      addProblem(
          NodeSettings.ROLE,
          "must be voter, because this node is listed in members, the initial voters");
    }
  }

  private void checkRole(boolean hasSavedRole) {
    if (!areResolved(
        ReplicationSettings.ROLE,
        PRIMARY_ADDRESS,
        ReplicationSettings.MODE,
        MEMBERS,
        NodeSettings.ROLE,
        AUTO_FAILOVER)) {
      return;
    }
    boolean hasPrimaryAddress = get(PRIMARY_ADDRESS).isPresent();
    switch (get(ReplicationSettings.ROLE)) {
      case NONE -> {
        if (hasPrimaryAddress) {
          addProblem(
              PRIMARY_ADDRESS,
              "applies only to a replica or a witness: set replication.role to replica or witness");
        }
        return;
      }
      case PRIMARY -> {
        // After a promotion, the saved role can differ from the one that the other sources
        // describe.
        // The address is not cleared, because the default listen and advertised hosts depend on it.
        if (hasPrimaryAddress && !hasSavedRole) {
          addProblem(
              PRIMARY_ADDRESS,
              "must not be set on the primary: remove the address, or set"
                  + " replication.role to replica");
        }
        if (get(MEMBERS).size() > 1) {
          addProblem(
              MEMBERS,
              "there is only one primary, and replicas join it without being listed: remove"
                  + " members, or remove replication.role to use voters that elect a leader");
        }
      }
      case REPLICA, WITNESS -> {
        String role = print(ReplicationSettings.ROLE);
        if (!hasPrimaryAddress) {
          addProblem(
              PRIMARY_ADDRESS,
              "a %s needs the address of its primary as host:port".formatted(role));
        }
        if (!get(MEMBERS).isEmpty()) {
          addProblem(
              MEMBERS,
              "a %s discovers the members through replication.primary_address: remove members"
                  .formatted(role));
        }
        if ((get(ReplicationSettings.ROLE) == ReplicationRole.WITNESS)
            != (get(NodeSettings.ROLE) == IntendedRole.WITNESS)) {
          addProblem(
              NodeSettings.ROLE,
              "conflicts with replication.role %s: remove this setting".formatted(role));
        }
        if (get(NodeSettings.ROLE) == IntendedRole.VOTER && !get(AUTO_FAILOVER)) {
          addProblem(
              NodeSettings.ROLE,
              "a replica does not vote: remove this setting, or set replication.auto_failover to"
                  + " true");
        }
      }
    }
    if (get(ReplicationSettings.MODE) == ReplicationMode.CONSENSUS) {
      addProblem(
          ReplicationSettings.MODE,
          "must be async, semi-sync or sync for a primary and its replicas; for consensus remove"
              + " replication.role and list the voters in members");
    }
  }

  private void checkMirror() {
    var upstreams = MirrorSettings.UPSTREAMS;
    var repository = MirrorSettings.REPOSITORY;
    if (!MirrorSettings.isMirror(settings) || !areResolved(upstreams, repository)) {
      return;
    }
    if (!get(upstreams).isEmpty() && !get(repository).isEmpty()) {
      addProblem(
          repository,
          "a node either follows mirror.upstreams or serves a repository: remove one of them");
    }
    String mirror = get(upstreams).isEmpty() ? repository.name() : upstreams.name();
    String conflict =
        "applies only to members, but %s makes this node a mirror: remove one of them";
    checkEquals(MEMBERS, List.of(), conflict.formatted(mirror));
    checkEquals(ReplicationSettings.ROLE, ReplicationRole.NONE, conflict.formatted(mirror));
    checkEquals(NodeSettings.ROLE, IntendedRole.VOTER, conflict.formatted(mirror));
    if (areResolved(ADVERTISE_HOST, GRPC_PORT)
        && get(upstreams).equals(List.of(new Address(get(ADVERTISE_HOST), get(GRPC_PORT))))) {
      addProblem(upstreams, "names only this node itself: list a member or another mirror");
    }
  }

  private <T> void checkEquals(Setting<T> key, T expected, String expectation) {
    if (areResolved(key) && settings.isExplicit(key) && !get(key).equals(expected)) {
      addProblem(key, expectation);
    }
  }

  private void checkReplicas() {
    if (areResolved(ReplicationSettings.MODE, SYNC_QUORUM)
        && get(ReplicationSettings.MODE) != ReplicationMode.SYNC
        && get(SYNC_QUORUM) > 1) {
      addProblem(
          SYNC_QUORUM,
          "applies only in sync mode, but replication.mode is "
              + print(ReplicationSettings.MODE)
              + ": set the mode to sync, or remove this setting");
    }
    if (areResolved(ReplicationSettings.HEARTBEAT_INTERVAL, REPLICA_TIMEOUT)
        && get(ReplicationSettings.HEARTBEAT_INTERVAL)
                .multipliedBy(2)
                .compareTo(get(REPLICA_TIMEOUT))
            > 0) {
      addProblem(
          ReplicationSettings.HEARTBEAT_INTERVAL,
          "must be at most half of replication.replica_timeout "
              + print(REPLICA_TIMEOUT)
              + ", so that one late heartbeat does not mark a replica as disconnected");
    }
  }

  private void checkUnique(String attribute, Function<InitialMember, String> part) {
    Set<String> seen = new HashSet<>();
    for (InitialMember member : get(MEMBERS)) {
      if (!seen.add(part.apply(member))) {
        addProblem(MEMBERS, "the " + attribute + " " + part.apply(member) + " is listed twice");
      }
    }
  }

  private void checkRaft() {
    if (areResolved(ElectionSettings.TIMEOUT_MIN, ElectionSettings.TIMEOUT_MAX)
        && get(ElectionSettings.TIMEOUT_MAX).compareTo(get(ElectionSettings.TIMEOUT_MIN)) <= 0) {
      addProblem(
          ElectionSettings.TIMEOUT_MAX,
          "must be above raft.election_timeout_min "
              + print(ElectionSettings.TIMEOUT_MIN)
              + ", because identical timeouts cause repeated split votes");
    }
    if (areResolved(ElectionSettings.TIMEOUT_LIMIT, ElectionSettings.TIMEOUT_MAX)
        && settings.isExplicit(ElectionSettings.TIMEOUT_LIMIT)
        && get(ElectionSettings.TIMEOUT_LIMIT).compareTo(get(ElectionSettings.TIMEOUT_MAX)) < 0) {
      addProblem(
          ElectionSettings.TIMEOUT_LIMIT,
          "must be at least raft.election_timeout_max " + print(ElectionSettings.TIMEOUT_MAX));
    }
    if (areResolved(ElectionSettings.HEARTBEAT_INTERVAL, ElectionSettings.TIMEOUT_MIN)
        && get(ElectionSettings.HEARTBEAT_INTERVAL)
                .multipliedBy(2)
                .compareTo(get(ElectionSettings.TIMEOUT_MIN))
            >= 0) {
      addProblem(
          ElectionSettings.HEARTBEAT_INTERVAL,
          "must be below half of raft.election_timeout_min "
              + print(ElectionSettings.TIMEOUT_MIN)
              + ", so that one late heartbeat does not trigger an election");
    }
  }

  private void checkSizes() {
    checkAtMost(
        LOG_SEGMENT_SIZE,
        StorageSettings.LOG_RETENTION_BYTES,
        2,
        "the log is purged one segment at a time and retains at least two segments");
    checkAtMost(
        FLUSH_BYTES,
        StorageSettings.LOG_RETENTION_BYTES,
        1,
        "the log must retain all entries that have not been flushed");
  }

  private void checkMemory(ProcessMemory process) {
    if (areResolved(
        MEMORY_BUDGET, MEMTABLE, BLOCK_CACHE, RECORD_CACHE, HEADER_TABLE, LOG_SEGMENT_SIZE)) {
      MemoryBudget.of(settings, process).ifPresent(this::checkFits);
    }
    if (areResolved(MEMORY_BUDGET) && get(MEMORY_BUDGET) > 0) {
      process.containerLimit().ifPresent(this::checkContainerLimit);
    }
  }

  private void checkContainerLimit(long limitBytes) {
    // Compare whole MiB, because the kernel rounds a limit down to a multiple of the page size.
    long limitMib = limitBytes >> 20;
    if (limitBytes < MemoryBudget.MIN_BYTES) {
      problems.add(
          "the container (cgroup) memory limit is %s, but a node needs at least %s; raise the limit"
              .formatted(
                  UnitParser.print(limitMib << 20), UnitParser.print(MemoryBudget.MIN_BYTES)));
    } else if ((get(MEMORY_BUDGET) >> 20) > limitMib) {
      addProblem(
          MEMORY_BUDGET,
          ("exceeds the container (cgroup) memory limit of %s, so the kernel could kill the node."
                  + " Lower the budget or raise the limit")
              .formatted(UnitParser.print(limitMib << 20)));
    }
  }

  private void checkFits(MemoryBudget budget) {
    if (budget.assignedBytes() > budget.usableBytes()) {
      addProblem(
          MEMORY_BUDGET,
          ("too small for a heap of %s, state.memtable %s, state.block_cache %s, state.record_cache"
                  + " %s and state.header_table %s. With buffers and the JVM's overhead they need"
                  + " %dMiB, but may use only 90%% of the budget. Raise the budget or lower these"
                  + " sizes (the heap for this budget is -Xmx%dm)")
              .formatted(
                  UnitParser.print(budget.heapBytes()),
                  print(MEMTABLE),
                  print(BLOCK_CACHE),
                  print(RECORD_CACHE),
                  print(HEADER_TABLE),
                  budget.assignedBytes() >> 20,
                  MemoryBudget.defaultHeap(budget.totalBytes()) >> 20));
    }
    if (get(LOG_SEGMENT_SIZE) > budget.heapBytes() / 8) {
      addProblem(
          LOG_SEGMENT_SIZE,
          "must be at most an eighth of the heap of %s, which caches whole segments; lower it or raise memory.budget"
              .formatted(UnitParser.print(budget.heapBytes())));
    }
  }

  private void checkAtMost(Setting<Long> small, Setting<Long> large, int times, String reason) {
    if (areResolved(small, large) && get(small) * times > get(large)) {
      addProblem(
          small,
          "must be at most "
              + (times == 2 ? "half of " : "")
              + large.name()
              + " "
              + print(large)
              + ": "
              + reason);
    }
  }

  private boolean areResolved(Setting<?>... keys) {
    return Stream.of(keys).allMatch(settings::has);
  }

  private <T> T get(Setting<T> key) {
    return settings.get(key);
  }

  private String print(Setting<?> key) {
    return settings.print(key);
  }

  private void addProblem(Setting<?> key, String expectation) {
    problems.add(
        "%s: %s; found %s (%s)"
            .formatted(key.name(), expectation, print(key), settings.source(key)));
  }
}
