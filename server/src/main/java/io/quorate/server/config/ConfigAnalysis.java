package io.quorate.server.config;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Derives the failure behavior and memory use that a configuration implies, for {@code quorate
 * config explain}.
 */
record ConfigAnalysis(NodeConfig config, WriteRate rate) {
  /**
   * Returns the shortest time to detect a leader failure, which applies if the leader fails just
   * before its next heartbeat.
   */
  Duration minDetectionTime() {
    return config.get(ElectionSettings.TIMEOUT_MIN).minus(config.raftHeartbeatInterval());
  }

  /**
   * Returns the longest time to detect a leader failure. A follower checks for heartbeats only once
   * per election timeout, so detection can take up to two timeouts.
   */
  Duration maxDetectionTime() {
    return config.get(ElectionSettings.TIMEOUT_MAX).multipliedBy(2);
  }

  int voters() {
    return config.members().size();
  }

  int failuresTolerated() {
    return Math.max(0, (voters() - 1) / 2);
  }

  /**
   * Returns how long a node can be offline and still catch up from the Raft log, without needing a
   * snapshot.
   */
  Duration maxOutageCoveredByLog() {
    if (config.isMirror()) {
      return timeToFill(config.get(MirrorSettings.LOG_RETENTION_BYTES), rate.bytesPerSecond());
    }
    return Collections.min(
        List.of(
            config.get(StorageSettings.LOG_RETENTION_TIME),
            timeToFill(config.get(StorageSettings.LOG_RETENTION_BYTES), rate.bytesPerSecond()),
            timeToFill(config.get(ReplicationSettings.LOG_SIZE), rate.operationsPerSecond())));
  }

  private static Duration timeToFill(long limit, long perSecond) {
    return Duration.ofSeconds(perSecond == 0 ? Long.MAX_VALUE : limit / perSecond);
  }

  /**
   * Returns the total memory that the configured caches and buffers may use. It excludes the rest
   * of the JVM's heap and its threads.
   */
  long memoryBytes() {
    return config.get(StorageSettings.MEMTABLE)
        + config.get(StorageSettings.BLOCK_CACHE)
        + config.get(StorageSettings.RECORD_CACHE)
        + config.get(StorageSettings.HEADER_TABLE)
        + config.logCacheBytes()
        + config.get(RequestSettings.MAX_QUEUE_BYTES)
        + TuningConstants.TRANSFER_MEMORY_BYTES;
  }

  String text() {
    return config.isMirror() ? mirrorText() : memberText();
  }

  private String mirrorText() {
    String source =
        config.upstreams().isEmpty()
            ? """
            Mirror     This node is a file-based replica of %s. It never contacts the cluster, so
                       it serves only eventual and token reads, and rejects writes.\
            """
                .formatted(config.get(MirrorSettings.REPOSITORY))
            : """
            Mirror     This node follows %s. It serves reads, rejects writes,
                       and never counts toward a quorum or a write concern.
            Failures   If no upstream is available, %s.
                       Without a path to the leader it serves only eventual and token reads, and
                       after %s it is no longer ready.
            Outage     The log retains %s: at %s of writes per second, a mirror that follows this one
                       can be offline for %s and still catch up without a full sync.\
            """
                .formatted(
                    String.join(", or else ", config.upstreams()),
                    config.get(MirrorSettings.FALLBACK)
                        ? "it follows the nodes above them, and then any member"
                        : "it waits for one, because mirror.fallback is false",
                    UnitParser.print(config.get(ReplicationSettings.MAX_LAG)),
                    UnitParser.print(config.get(MirrorSettings.LOG_RETENTION_BYTES)),
                    UnitParser.print(rate.bytesPerSecond()),
                    rounded(maxOutageCoveredByLog()));
    return """
    %s
    Security   %s
               The cluster's users and roles apply to this node too.
    """
        .formatted(
            source + memoryReport().map(report -> "\n" + report.text()).orElse(""), encryption());
  }

  private String memberText() {
    return """
    %s
    Disk       A leader steps down if its disk accepts no writes for %s, and the node resumes when the disk recovers.
    Failures   %s
    Outage     The log retains up to %s and %s operations for up to %s.
               At %s, a node can be offline for %s and still
               catch up from the log. After a longer outage, it downloads a snapshot.
    %s
    Security   %s
               %s
    """
        .formatted(
            config.hasPrimary() ? replicas() : detection(),
            UnitParser.print(config.get(StorageSettings.STALL_TIMEOUT)),
            config.hasPrimary() ? failuresWithPrimary() : failures(),
            UnitParser.print(config.get(StorageSettings.LOG_RETENTION_BYTES)),
            String.format(Locale.ROOT, "%,d", config.get(ReplicationSettings.LOG_SIZE)),
            UnitParser.print(config.get(StorageSettings.LOG_RETENTION_TIME)),
            writeRate(),
            rounded(maxOutageCoveredByLog()),
            memoryReport().map(MemoryReport::text).orElseGet(this::memoryWithoutBudget),
            encryption(),
            config.get(SecuritySettings.AUTH_REQUIRED)
                ? "Access control is always enforced."
                : "Access control is enforced only after `quorate auth enable`.");
  }

  private Optional<MemoryReport> memoryReport() {
    return config.memory().map(budget -> new MemoryReport(budget, config.logCacheBytes()));
  }

  private String memoryWithoutBudget() {
    return """
    Memory     These settings use up to %s (memtables, block and record caches, header table, log cache, write queue, transfers).
               Requests, indexes and the JVM itself need more. Set memory.budget to limit the total.\
    """
        .formatted(UnitParser.print(memoryBytes()));
  }

  private String writeRate() {
    return rate.measured()
        ? String.format(
            Locale.ROOT,
            "the present rate of %,d operations and %,d bytes per second",
            rate.operationsPerSecond(),
            rate.bytesPerSecond())
        : "an assumed " + UnitParser.print(rate.bytesPerSecond()) + " of writes per second";
  }

  private String encryption() {
    return switch (config.get(SecuritySettings.TLS_MODE)) {
      case DISABLED -> "TLS is disabled: anyone who can reach the ports can act as a node.";
      case ALLOW ->
          "The ports accept TLS and plaintext, and this node connects to others with plaintext.";
      case PREFER ->
          "The ports accept TLS and plaintext, and this node connects to others with TLS.";
      case REQUIRE -> "All connections use TLS, and other nodes must present a node certificate.";
    };
  }

  private String detection() {
    return """
    Detection  A leader failure is detected after %s to %s, followed by one election. A leader cut off from the majority
               steps down after %s. %s
               %s\
    """
        .formatted(
            UnitParser.print(minDetectionTime()),
            UnitParser.print(maxDetectionTime()),
            UnitParser.print(config.get(ElectionSettings.TIMEOUT_MAX)),
            config.get(ElectionSettings.FAST_FAILOVER)
                ? "A crashed leader process is detected as soon as its sockets close."
                : "election.fast_failover is off.",
            config.electionTimeoutLimit().equals(config.get(ElectionSettings.TIMEOUT_MAX))
                ? "The election timeouts are fixed."
                : ("After a start and on a busy machine, the timeouts grow, and detection takes up"
                        + " to %s, or longer until the first leader has committed an entry.")
                    .formatted(UnitParser.print(config.electionTimeoutLimit().multipliedBy(2))));
  }

  private String replicas() {
    return """
    Replicas   A replica is reported as lagging when it is more than %s behind, and receives no reads when more than %s
               behind. It is reported as disconnected after %s without a response.\
    """
        .formatted(
            UnitParser.print(config.get(ReplicationSettings.LAG_THRESHOLD)),
            UnitParser.print(config.get(ReplicationSettings.MAX_LAG)),
            UnitParser.print(config.get(ReplicationSettings.REPLICA_TIMEOUT)));
  }

  private String failuresWithPrimary() {
    int requiredReplicas = config.writeQuorumSize() - 1;
    String writes =
        requiredReplicas == 0
            ? """
            Mode async: writes do not wait for replicas. Unreplicated writes are lost if the primary's disk fails.
                       Writes continue while all replicas are offline.\
            """
            : """
            Mode %s: a write is acknowledged once the primary and %d replica%s have it on disk. With fewer replicas
                       reachable, writes are rejected%s.\
            """
                .formatted(
                    config.get(ReplicationSettings.MODE).configName(),
                    requiredReplicas,
                    requiredReplicas == 1 ? "" : "s",
                    config.get(ReplicationSettings.MODE) == ReplicationMode.SEMI_SYNC
                        ? "; until the first replica has caught up, the primary accepts them alone"
                        : ", even right after first startup");
    return """
    %s
               If the primary fails, writes are unavailable until it returns: no replica is promoted automatically. Replicas
               still serve reads with eventual consistency.\
    """
        .formatted(writes);
  }

  private String failures() {
    if (config.get(NodeSettings.ROLE) == IntendedRole.WITNESS) {
      return "This node is a witness: it votes but stores no data, so that one of two data nodes"
          + " may fail.";
    }
    ReplicationRole role = config.get(ReplicationSettings.ROLE);
    if (role != ReplicationRole.NONE) {
      return """
      %s
                 With automatic failover, the primary and its replicas elect a new primary by majority:
                 one of three nodes may fail.\
      """
          .formatted(
              role == ReplicationRole.PRIMARY
                  ? "This node starts as the primary, and replicas join it."
                  : "This node joins the cluster at replication.primary_address as a replica.");
    }
    int voters = voters();
    if (voters == 0) {
      return "No members are configured: the node waits until it is added to a cluster, whose size"
          + " determines the fault tolerance.";
    }
    String evenCountNote =
        voters % 2 == 0
            ? " An even number of voters tolerates no more failures than "
                + (voters - 1)
                + " would."
            : "";
    return "%d initial voter%s, a majority is %d: %s may fail.%s"
        .formatted(
            voters,
            voters == 1 ? "" : "s",
            voters / 2 + 1,
            failuresTolerated() == 0 ? "none" : failuresTolerated(),
            evenCountNote);
  }

  /** Formats an estimated duration in whole seconds, minutes or hours. */
  private static String rounded(Duration duration) {
    long minutes = duration.toMinutes();
    if (minutes < 2) {
      return duration.toSeconds() + " s";
    }
    return minutes < 120 ? minutes + " min" : duration.toHours() + " h";
  }

  ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    memoryReport().ifPresent(report -> json.set("memory", report.json()));
    if (config.isMirror()) {
      return json.put("mirror", true)
          .put("write_bytes_per_second", rate.bytesPerSecond())
          .put("outage_covered_seconds", maxOutageCoveredByLog().toSeconds());
    }
    if (config.hasPrimary()) {
      json.put("replicas_awaited", config.writeQuorumSize() - 1);
    }
    return json.put("detected_min_ms", minDetectionTime().toMillis())
        .put("detected_max_ms", maxDetectionTime().toMillis())
        .put("detected_limit_ms", config.electionTimeoutLimit().multipliedBy(2).toMillis())
        .put("step_down_ms", config.get(ElectionSettings.TIMEOUT_MAX).toMillis())
        .put("stall_timeout_ms", config.get(StorageSettings.STALL_TIMEOUT).toMillis())
        .put("voters", voters())
        .put("failures_tolerated", failuresTolerated())
        .put("write_bytes_per_second", rate.bytesPerSecond())
        .put(
            "write_operations_per_second",
            rate.measured() ? Long.valueOf(rate.operationsPerSecond()) : null)
        .put("write_rate_measured", rate.measured())
        .put("outage_covered_seconds", maxOutageCoveredByLog().toSeconds())
        .put("memory_bytes", memoryBytes());
  }

  /** Formats the split of a memory budget for {@code quorate config explain}. */
  private record MemoryReport(MemoryBudget budget, long logCacheBytes) {
    String text() {
      StringBuilder text =
          new StringBuilder(
              "Memory     The budget of %s is split as follows:"
                  .formatted(UnitParser.print(budget.totalBytes())));
      shares().forEach((name, bytes) -> text.append(row(name, bytes)));
      text.append("\n           The heap size determines these limits:");
      limits().forEach((name, bytes) -> text.append(row(name, bytes)));
      return text.toString();
    }

    ObjectNode json() {
      ObjectNode json = JsonNodeFactory.instance.objectNode();
      json.put("budget_bytes", budget.totalBytes());
      ObjectNode shares = json.putObject("share_bytes");
      shares().forEach(shares::put);
      ObjectNode limits = json.putObject("limit_bytes");
      limits().forEach(limits::put);
      return json;
    }

    private Map<String, Long> shares() {
      Map<String, Long> shares = budget.shares();
      shares.put("page_cache", budget.totalBytes() - budget.assignedBytes());
      return shares;
    }

    private Map<String, Long> limits() {
      Map<String, Long> limits = new LinkedHashMap<>();
      limits.put("requests", budget.heapBytes() / 4);
      limits.put("log_cache", logCacheBytes);
      for (HeapShare share : HeapShare.values()) {
        limits.put(share.name().toLowerCase(Locale.ROOT), share.bytes(budget.heapBytes()));
      }
      return limits;
    }

    private static String row(String name, long bytes) {
      return String.format(
          Locale.ROOT, "\n             %-18s %6dMiB", name.replace('_', ' '), bytes >> 20);
    }
  }
}
