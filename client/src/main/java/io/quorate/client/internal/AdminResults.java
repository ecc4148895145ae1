package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.Document;
import io.quorate.client.Grant;
import io.quorate.client.ReplayStatus;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationMode;
import io.quorate.client.UserLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Implements the results of administrative calls, as {@link Results} does for the others. */
public final class AdminResults {
  private AdminResults() {}

  public record ArchiveStatus(
      String repository,
      Optional<String> writer,
      Optional<RecoveryPoint> recoveryPoint,
      Optional<String> error,
      long failures,
      long gaps,
      Optional<String> lastGap,
      long bytes)
      implements io.quorate.client.ArchiveStatus {}

  public record RecoveryPoint(long index, Instant time, Duration age)
      implements io.quorate.client.ArchiveStatus.RecoveryPoint {}

  public record AuthPolicy(
      boolean enabled,
      List<io.quorate.client.AuthUser> users,
      List<io.quorate.client.AuthRole> roles,
      List<io.quorate.client.TokenInfo> tokens)
      implements io.quorate.client.AuthPolicy {}

  public record AuthRole(String name, List<Grant> grants) implements io.quorate.client.AuthRole {}

  public record AuthUser(String name, List<String> roles, UserLimits limits)
      implements io.quorate.client.AuthUser {}

  public record CallerIdentity(
      String name, String method, List<String> roles, List<Grant> grants, boolean enforced)
      implements io.quorate.client.CallerIdentity {}

  public record ClusterStatus(
      String cluster,
      String groupId,
      Mode mode,
      long epoch,
      long term,
      Optional<String> leader,
      long commitIndex,
      Health health,
      List<String> successors,
      Optional<WriteQuorum> writeQuorum,
      io.quorate.client.ReplicationStatus replication,
      Optional<Backup> backup,
      Optional<io.quorate.client.ArchiveStatus> archive,
      List<io.quorate.client.NodeStatus> nodes,
      List<io.quorate.client.MirrorStatus> mirrors)
      implements io.quorate.client.ClusterStatus {}

  public record Health(
      boolean writable,
      boolean healthy,
      Optional<String> reason,
      int failureTolerance,
      Optional<io.quorate.client.ClusterStatus.Unreplicated> unreplicated,
      List<String> warnings)
      implements io.quorate.client.ClusterStatus.Health {}

  public record Unreplicated(long operations, long bytes, Optional<Duration> age)
      implements io.quorate.client.ClusterStatus.Unreplicated {}

  public record WriteQuorum(
      ReplicationMode mode,
      int syncQuorum,
      int members,
      int desiredMembers,
      Optional<String> primary,
      boolean autoFailover)
      implements io.quorate.client.ClusterStatus.WriteQuorum {}

  public record Backup(
      String repository,
      Duration interval,
      Optional<String> latestId,
      Optional<Duration> age,
      long failures)
      implements io.quorate.client.ClusterStatus.Backup {}

  public record Election(
      Instant time,
      long term,
      Optional<String> from,
      String to,
      String trigger,
      String cause,
      Optional<Kind> kind,
      boolean reported,
      OptionalInt votes,
      Timing timing,
      InFlight inFlight)
      implements io.quorate.client.Election {}

  public record Timing(
      Optional<Duration> detected, Optional<Duration> elected, Optional<Duration> unavailable)
      implements io.quorate.client.Election.Timing {}

  public record InFlight(OptionalLong inherited, OptionalLong unknownOutcome)
      implements io.quorate.client.Election.InFlight {}

  public record IssuedToken(String id, String secret, Optional<Instant> expires)
      implements io.quorate.client.IssuedToken {
    @Override
    public String toString() {
      return "IssuedToken[id=" + id + "]";
    }
  }

  public record LeaderChange(String leader, String previous, long term, Duration duration)
      implements io.quorate.client.LeaderChange {}

  public record LeaderIsolation(
      String node, long term, Duration duration, Duration maxDetectionTime)
      implements io.quorate.client.LeaderIsolation {}

  public record MembershipChange(
      String node, List<String> voters, List<String> learners, Duration duration, String message)
      implements io.quorate.client.MembershipChange {}

  public record MirrorPromotion(
      String name,
      long index,
      Optional<Instant> lastEntry,
      Optional<Instant> completeUntil,
      Optional<String> clusterId,
      boolean sourceAvailable,
      List<String> warnings)
      implements io.quorate.client.MirrorPromotion {}

  public record MirrorStatus(
      String name,
      String id,
      String address,
      Optional<String> httpAddress,
      Optional<String> region,
      Optional<Upstream> upstream,
      Optional<String> repository,
      io.quorate.client.MirrorStatus.State state,
      Optional<String> reason,
      Position position,
      io.quorate.client.ReplicationLag lag,
      Optional<Duration> staleness,
      boolean servesReads,
      int readWeight,
      long bytesReceived,
      long fullSyncs,
      Optional<String> version)
      implements io.quorate.client.MirrorStatus {}

  public record Upstream(String name, String id)
      implements io.quorate.client.MirrorStatus.Upstream {}

  public record Position(long term, long index, Optional<String> digest, Optional<Instant> time)
      implements io.quorate.client.MirrorStatus.Position {}

  public record NodeStatus(
      String name,
      String id,
      Addresses addresses,
      Optional<String> region,
      int readWeight,
      Optional<String> version,
      Role role,
      Optional<Standby> standby,
      boolean voter,
      io.quorate.client.NodeStatus.State state,
      boolean reachable,
      Optional<String> reason,
      Raft raft,
      Storage storage,
      Progress progress,
      Traffic traffic,
      Optional<Duration> clockOffset,
      Optional<Security> security,
      Optional<io.quorate.client.MirrorStatus> mirror)
      implements io.quorate.client.NodeStatus {}

  public record Addresses(String grpc, Optional<String> raft, Optional<String> http)
      implements io.quorate.client.NodeStatus.Addresses {}

  public record Raft(
      long term,
      Optional<String> leader,
      boolean leaderReady,
      long commitIndex,
      long appliedIndex,
      long logStartIndex,
      long logBytes,
      Optional<io.quorate.client.NodeStatus.ElectionTimeout> electionTimeout)
      implements io.quorate.client.NodeStatus.Raft {}

  public record ElectionTimeout(Duration min, Duration max, String reason)
      implements io.quorate.client.NodeStatus.ElectionTimeout {}

  public record Storage(
      long durableIndex,
      OptionalLong operations,
      OptionalLong keys,
      OptionalLong bytes,
      Optional<io.quorate.client.NodeStatus.Digest> digest,
      Optional<Instant> clusterTime)
      implements io.quorate.client.NodeStatus.Storage {}

  public record Digest(String root, long index) implements io.quorate.client.NodeStatus.Digest {}

  public record Progress(
      ReplicaState state,
      io.quorate.client.ReplicationLag lag,
      Optional<Duration> catchUp,
      Optional<Instant> lastContact,
      boolean servesReads)
      implements io.quorate.client.NodeStatus.Progress {}

  public record Traffic(
      OptionalLong logBytesSent,
      long logBytesReceived,
      long snapshotBytesReceived,
      long fullSyncs,
      OptionalLong lastSnapshotBytes)
      implements io.quorate.client.NodeStatus.Traffic {}

  public record Security(
      io.quorate.client.NodeStatus.TlsMode tlsMode,
      boolean authEnforced,
      List<io.quorate.client.NodeStatus.Certificate> certificates,
      Optional<String> reloadError)
      implements io.quorate.client.NodeStatus.Security {}

  public record Certificate(String purpose, String subject, String serial, Instant expires)
      implements io.quorate.client.NodeStatus.Certificate {}

  public record OkToStopResult(
      boolean ok, String reason, List<String> consequences, int failureToleranceAfter)
      implements io.quorate.client.OkToStopResult {}

  public record PromotionResult(
      String from,
      String to,
      boolean done,
      long epoch,
      Duration unavailable,
      boolean dataLossPossible,
      long lostEntries,
      String message,
      Optional<io.quorate.client.UncommittedWrites> uncommittedWrites)
      implements io.quorate.client.PromotionResult {}

  public record ReplicationLag(
      OptionalLong entries, OptionalLong operations, OptionalLong bytes, Optional<Duration> time)
      implements io.quorate.client.ReplicationLag {

    @Override
    public String toString() {
      return "%s operations, %s bytes, %s ms"
          .formatted(
              text(operations),
              text(bytes),
              time.map(age -> Long.toString(age.toMillis())).orElse("unknown"));
    }

    private static String text(OptionalLong value) {
      return value.isPresent() ? Long.toString(value.getAsLong()) : "unknown";
    }
  }

  public record ReplicationStats(
      long bytesSent,
      long bytesReceived,
      Optional<Instant> lastContact,
      OptionalLong operationsPending,
      OptionalLong snapshotBytes,
      OptionalLong logSize)
      implements io.quorate.client.ReplicationStats {}

  public record ReplicationStatus(
      ReplicationMode mode,
      Optional<io.quorate.client.NodeStatus> primary,
      List<io.quorate.client.NodeStatus> replicas,
      int connectedReplicas,
      boolean upToDate,
      Optional<Duration> maxLag,
      io.quorate.client.ReplicationStats stats)
      implements io.quorate.client.ReplicationStatus {}

  public record ResyncStatus(
      io.quorate.client.ResyncStatus.State state,
      String message,
      long bytesReceived,
      long bytesTotal)
      implements io.quorate.client.ResyncStatus {}

  public record Rollback(
      String name,
      String node,
      String address,
      long epoch,
      long newEpoch,
      long index,
      Instant written,
      long operations,
      long keys,
      long documents,
      long collections,
      boolean incomplete,
      boolean replayed,
      String file)
      implements io.quorate.client.Rollback {}

  public record RolledBackDocument(
      String collection,
      String id,
      Optional<Document> rolledBack,
      Optional<Document> current,
      boolean hasCollection,
      ReplayStatus status,
      String error)
      implements io.quorate.client.RolledBackDocument {}

  public record RolledBackKey(
      Bytes key,
      Optional<Bytes> rolledBack,
      Optional<Bytes> current,
      OptionalLong leaseId,
      Optional<Duration> ttl,
      ReplayStatus status,
      String error)
      implements io.quorate.client.RolledBackKey {}

  public record ScrubReport(
      io.quorate.client.ScrubReport.Result result,
      long index,
      long records,
      long keys,
      long bytes,
      Duration duration,
      List<Difference> differences,
      boolean truncated,
      List<Node> nodes)
      implements io.quorate.client.ScrubReport {}

  public record Node(String name, io.quorate.client.ScrubReport.Result result, String reason)
      implements io.quorate.client.ScrubReport.Node {}

  public record Difference(
      String kind,
      String collection,
      Bytes key,
      List<String> divergent,
      List<String> absent,
      List<String> corrupt,
      String groups)
      implements io.quorate.client.ScrubReport.Difference {}

  public record TokenInfo(
      String id, String user, Instant created, Optional<Instant> expires, String description)
      implements io.quorate.client.TokenInfo {}

  public record UncommittedWrites(long operations, List<Target> targets, boolean truncated)
      implements io.quorate.client.UncommittedWrites {}

  public record Target(Optional<String> collection, Bytes key, Optional<Bytes> end)
      implements io.quorate.client.UncommittedWrites.Target {}
}
