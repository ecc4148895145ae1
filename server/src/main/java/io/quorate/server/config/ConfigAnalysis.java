package io.quorate.server.config;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;

/**
 * What the settings amount to when something fails.
 *
 * @param writeBytesPerSecond how fast the log is assumed to grow; at least 1
 */
record ConfigAnalysis(NodeConfig config, long writeBytesPerSecond) {
  ConfigAnalysis {
    if (writeBytesPerSecond < 1) {
      throw new IllegalArgumentException(
          "write rate must be at least 1 byte per second; found " + writeBytesPerSecond);
    }
  }

  /** A leader that dies just before its next heartbeat is due is missed soonest. */
  Duration detectedAfterMin() {
    return config.raft().electionTimeoutMin().minus(config.raft().heartbeatInterval());
  }

  /**
   * Ratis sleeps a random time-out; when the leader was heard during it, it sleeps a full one
   * again.
   */
  Duration detectedAfterMax() {
    return config.raft().electionTimeoutMax().multipliedBy(2);
  }

  int voters() {
    return config.members().size();
  }

  int failuresTolerated() {
    return Math.max(0, (voters() - 1) / 2);
  }

  /** How long a node may be away and still catch up from the log. */
  Duration outageCovered() {
    Duration bySize = Duration.ofSeconds(config.raft().logKeepBytes() / writeBytesPerSecond);
    Duration byTime = config.raft().logKeepTime();
    return bySize.compareTo(byTime) < 0 ? bySize : byTime;
  }

  /** Of what these settings bound; the JVM's own heap and threads come on top. */
  long memoryBytes() {
    return config.state().memtable()
        + config.state().blockCache()
        + config.state().recordCache()
        + Tuning.of(config.preset()).logCacheBytes()
        + config.proposals().maxQueueBytes()
        + Tuning.TRANSFER_MEMORY_BYTES;
  }

  String text() {
    return """
    %s
    Disk       A leader whose disk takes no writes for %s gives leadership up, and comes back when it does.
    Failures   %s
    Outage     The log keeps %s, at most %s old: at %s of writes per second a node may be away for %s and catch up from
               the log. Longer: it fetches a checkpoint.
    Memory     Up to %s by these settings (memtables, block and record cache, log cache, write queue, transfers),
               beside the heap that the rest of the JVM needs.
    """
        .formatted(
            config.replication().hasPrimary() ? replicas() : detection(),
            Units.print(config.disk().stallTimeout()),
            config.replication().hasPrimary() ? failuresWithPrimary() : failures(),
            Units.print(config.raft().logKeepBytes()),
            Units.print(config.raft().logKeepTime()),
            Units.print(writeBytesPerSecond),
            rounded(outageCovered()),
            Units.print(memoryBytes()));
  }

  private String detection() {
    return """
    Detection  A leader that dies is missed after %s to %s; then one election follows. A leader cut off from the majority
               steps down after %s. %s\
    """
        .formatted(
            Units.print(detectedAfterMin()),
            Units.print(detectedAfterMax()),
            Units.print(config.raft().electionTimeoutMax()),
            config.election().fastFailover()
                ? "One whose process dies is missed as soon as its sockets close."
                : "election.fast_failover is off.");
  }

  private String replicas() {
    NodeConfig.Replication replication = config.replication();
    return """
    Replicas   One that is more than %s behind is called lagging, and gets no reads while it is more than %s behind. One
               that is silent for %s is called disconnected.\
    """
        .formatted(
            Units.print(replication.laggingAfter()),
            Units.print(replication.maxLag()),
            Units.print(replication.replicaTimeout()));
  }

  private String failuresWithPrimary() {
    int awaited = config.replication().members() - 1;
    String writes =
        awaited == 0
            ? """
            Mode async: a write waits for no replica. What none has yet is lost with the primary's disk. Writes go on with
                       all replicas away.\
            """
            : """
            Mode %s: a write is on the disks of the primary and %d replica%s before it is answered. With fewer in reach
                       writes are refused%s.\
            """
                .formatted(
                    config.replication().mode().word(),
                    awaited,
                    awaited == 1 ? "" : "s",
                    config.replication().mode() == ReplicationMode.SEMI_SYNC
                        ? "; until the first replica has caught up, the primary takes them alone"
                        : ", from the first start on");
    return """
    %s
               When the primary is gone nobody can write until it is back: no replica takes over by itself. Replicas
               still answer reads of consistency eventual.\
    """
        .formatted(writes);
  }

  private String failures() {
    if (config.node().intended() == IntendedRole.WITNESS) {
      return "This node votes and keeps no data: with it, one of two nodes with data may fail.";
    }
    ReplicationRole role = config.replication().role();
    if (role != ReplicationRole.NONE) {
      return """
      %s
                 With automatic failover, the primary and its replicas elect a new primary by majority:
                 of three nodes, one may fail.\
      """
          .formatted(
              role == ReplicationRole.PRIMARY
                  ? "This node starts as the primary, and replicas join it."
                  : "This node joins the cluster at replication.primary_address as a replica.");
    }
    int voters = voters();
    if (voters == 0) {
      return "No members are named: the node waits until it is added to a cluster, which then"
          + " decides.";
    }
    String odd =
        voters % 2 == 0 ? " An even number tolerates no more than " + (voters - 1) + " would." : "";
    return "%d initial voter%s, a majority is %d: %s may fail.%s"
        .formatted(
            voters,
            voters == 1 ? "" : "s",
            voters / 2 + 1,
            failuresTolerated() == 0 ? "none" : failuresTolerated(),
            odd);
  }

  /** Two digits are plenty for an estimate. */
  private static String rounded(Duration duration) {
    long minutes = duration.toMinutes();
    if (minutes < 2) {
      return duration.toSeconds() + " s";
    }
    return minutes < 120 ? minutes + " min" : duration.toHours() + " h";
  }

  ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    if (config.replication().hasPrimary()) {
      json.put("replicas_awaited", config.replication().members() - 1);
    }
    return json.put("detected_min_ms", detectedAfterMin().toMillis())
        .put("detected_max_ms", detectedAfterMax().toMillis())
        .put("step_down_ms", config.raft().electionTimeoutMax().toMillis())
        .put("stall_timeout_ms", config.disk().stallTimeout().toMillis())
        .put("voters", voters())
        .put("failures_tolerated", failuresTolerated())
        .put("write_bytes_per_second", writeBytesPerSecond)
        .put("outage_covered_seconds", outageCovered().toSeconds())
        .put("memory_bytes", memoryBytes());
  }
}
