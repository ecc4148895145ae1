package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.raft.Replicator;
import io.quorate.status.HaltedReplica;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Measures, on the leader, how far each other member lags behind, and classifies the member
 * accordingly. Not thread-safe, except where a method says so.
 */
public final class ReplicaLagMonitor {
  /**
   * The leader's own position, against which lag is measured.
   *
   * @param applied the leader's applied index
   * @param operations the sequence number of the leader's last applied operation
   * @param sinceNextCommitAfter how long ago the entry after a given index was committed, or empty
   *     if that is longer ago than this node has records for
   * @param bytesAfter the size of the log after a given index, or empty if it is unknown
   * @param bytesSent the number of log bytes sent to a given peer
   */
  public record LeaderPosition(
      LongSupplier applied,
      LongSupplier operations,
      LongFunction<Optional<Duration>> sinceNextCommitAfter,
      LongFunction<OptionalLong> bytesAfter,
      ToLongFunction<String> bytesSent) {}

  private static final class TrackedReplica {
    final CatchUpEstimator catchUp = new CatchUpEstimator();
    final long sinceNanos;
    long lastContactNanos;
    boolean hasResponded;

    TrackedReplica(long nanos) {
      sinceNanos = nanos;
      lastContactNanos = nanos;
    }
  }

  private final Replicator replicator;
  private final ReplicaClassifier classifier;
  private final LeaderPosition leader;
  private final Predicate<String> isWitness;
  private final LongSupplier nanoTime;
  private final Map<String, Progress> progress = new ConcurrentHashMap<>();
  private final Map<String, TrackedReplica> tracked = new TreeMap<>();

  /**
   * Creates a monitor.
   *
   * @param isWitness tests whether a member is a witness; a write that is replicated only to
   *     witnesses is still at risk
   */
  public ReplicaLagMonitor(
      Replicator replicator,
      ReplicaClassifier classifier,
      LeaderPosition leader,
      Predicate<String> isWitness,
      LongSupplier nanoTime) {
    this.isWitness = isWitness;
    this.replicator = replicator;
    this.classifier = classifier;
    this.leader = leader;
    this.nanoTime = nanoTime;
  }

  /** Records a member's progress report. Thread-safe. */
  public void onProgress(Progress report) {
    progress.merge(
        report.getNodeId(),
        report,
        (last, _) -> report.getHalted() ? last.toBuilder().setHalted(true).build() : report);
  }

  /**
   * Returns the number of operations that a member had applied at its last report to this leader,
   * or empty if it has sent none. Thread-safe.
   */
  public Optional<Long> reportedOperations(String id) {
    return Optional.ofNullable(progress.get(id)).map(Progress::getOperations);
  }

  /**
   * Returns whether every other member is responsive and has reported that its disk is not full.
   * Thread-safe.
   */
  public boolean othersHaveSpace() {
    return replicator.otherMemberIds().stream()
        .allMatch(id -> {
          Progress report = progress.get(id);
          return report != null && !report.getDiskFull() && replicator.isResponsive(id);
        });
  }

  /**
   * Returns the most space above the reserve that is available on a majority of the voters, not
   * counting this node's disk. Returns {@code Long.MAX_VALUE} if that is unknown. Thread-safe.
   *
   * @param backlogBytes returns the space that a voter with the given applied index still needs,
   *     which its report does not reflect
   */
  public long majorityBytesAboveReserve(LongUnaryOperator backlogBytes) {
    Set<String> voters = replicator.membership().voters();
    long[] ascending =
        voters.stream()
            .filter(id -> !id.equals(replicator.self()) && replicator.isResponsive(id))
            .map(id -> progress.getOrDefault(id, Progress.getDefaultInstance()))
            .mapToLong(report ->
                report.hasBytesAboveReserve()
                    ? report.getBytesAboveReserve()
                        - backlogBytes.applyAsLong(report.getAppliedIndex())
                    : Long.MAX_VALUE)
            .sorted()
            .toArray();
    int needed = voters.size() / 2;
    return needed == 0 || needed > ascending.length
        ? Long.MAX_VALUE
        : ascending[ascending.length - needed];
  }

  /**
   * Discards all replica lag measurements. Called when this node is not the leader, because only
   * the leader keeps them current.
   */
  void reset() {
    tracked.clear();
    progress.clear();
  }

  /**
   * Returns the current status of every other member. Called periodically while this node is the
   * leader.
   */
  List<ReplicaStatus> poll() {
    List<String> others = replicator.otherMemberIds();
    tracked.keySet().retainAll(others);
    return others.stream().map(this::poll).toList();
  }

  /**
   * Returns the acknowledged writes that would be lost if this node's disk failed now. Returns
   * empty if there are none or if this node is the only data member.
   */
  Optional<UnreplicatedWrites> unreplicated() {
    long acknowledged = leader.applied().getAsLong();
    List<String> others = replicator.otherMemberIds().stream().filter(isWitness.negate()).toList();
    List<String> intact =
        others.stream()
            .filter(id -> !progress.getOrDefault(id, Progress.getDefaultInstance()).getHalted())
            .toList();
    List<String> reachable = intact.stream().filter(replicator::isResponsive).toList();
    // Measure replication against the reachable replicas. If there are none, use the last known
    // positions of the unreachable replicas, because the entries that they stored still exist on a
    // second disk.
    List<String> candidates = reachable.isEmpty() ? intact : reachable;
    long highestMatchIndex = candidates.stream().mapToLong(replicator::matchIndex).max().orElse(-1);
    if (others.isEmpty() || highestMatchIndex >= acknowledged) {
      return Optional.empty();
    }
    UnreplicatedWrites.Builder risk =
        UnreplicatedWrites.newBuilder()
            .setAgeMs(
                leader
                    .sinceNextCommitAfter()
                    .apply(highestMatchIndex)
                    .map(Duration::toMillis)
                    .orElse(-1L));
    // Find the highest operation count that any replica has reported. The result is empty if no
    // replica has reported to this leader yet.
    OptionalLong replicated =
        candidates.stream()
            .map(progress::get)
            .filter(Objects::nonNull)
            .mapToLong(Progress::getOperations)
            .max();
    if (replicated.isPresent() || intact.isEmpty()) {
      long operations = leader.operations().getAsLong() - replicated.orElse(0);
      if (operations <= 0) {
        // Nothing is at risk, because the unreplicated log entries contain no client writes.
        return Optional.empty();
      }
      risk.setOperations(operations);
    }
    leader.bytesAfter().apply(highestMatchIndex).ifPresent(risk::setBytes);
    return Optional.of(risk.build());
  }

  private ReplicaStatus poll(String id) {
    long now = nanoTime.getAsLong();
    TrackedReplica entry = tracked.computeIfAbsent(id, _ -> new TrackedReplica(now));
    replicator
        .sinceLastReply(id)
        .ifPresent(since -> {
          entry.lastContactNanos = now - since.toNanos();
          entry.hasResponded = true;
        });
    ReplicaStatus.Builder replica =
        ReplicaStatus.newBuilder()
            .setNodeId(id)
            .setId(replicator.membership().nameOf(id))
            .setLagMs(-1)
            .setCatchUpMs(-1)
            .setLogBytesSent(leader.bytesSent().applyAsLong(id));
    Duration sinceContact = Duration.ofNanos(now - entry.lastContactNanos);
    if (entry.hasResponded) {
      replica.setLastContactMs(System.currentTimeMillis() - sinceContact.toMillis());
    }
    Progress report = progress.get(id);
    if (report != null && report.getHalted()) {
      return HaltedReplica.of(replica.build());
    }
    Optional<Duration> lag =
        report == null ? Optional.empty() : measureLag(replica, report, entry.catchUp, now);
    boolean silent = sinceContact.compareTo(replicator.minElectionTimeout()) > 0;
    if (silent) {
      replica.setCatchUpMs(-1);
    }
    classifier.classify(
        replica,
        lag.orElseGet(() -> Duration.ofNanos(now - entry.sinceNanos)),
        silent ? sinceContact : Duration.ZERO,
        report != null && report.getSyncing());
    return replica.build();
  }

  /**
   * Sets the replica's lag fields and returns the age of the oldest committed entry that it lacks.
   * Returns empty if that entry is older than the commit times that this node remembers.
   */
  private Optional<Duration> measureLag(
      ReplicaStatus.Builder replica, Progress report, CatchUpEstimator catchUp, long now) {
    long applied = report.getAppliedIndex();
    long target = Math.max(applied, leader.applied().getAsLong());
    catchUp.update(now, applied, target).ifPresent(replica::setCatchUpMs);
    replica.setLagEntries(target - applied);
    if (target == applied) {
      replica.setLagMs(0).setLagOperations(0).setLagBytes(0);
      return Optional.of(Duration.ZERO);
    }
    if (report.getOperations() > 0) {
      replica.setLagOperations(
          Math.max(0, leader.operations().getAsLong() - report.getOperations()));
    }
    leader.bytesAfter().apply(applied).ifPresent(replica::setLagBytes);
    Optional<Duration> lag = leader.sinceNextCommitAfter().apply(applied);
    lag.ifPresent(time -> replica.setLagMs(time.toMillis()));
    return lag;
  }

  /**
   * Estimates how long a replica needs to apply all committed entries, from its apply rate and the
   * commit rate over the last few seconds. Not thread-safe.
   */
  static final class CatchUpEstimator {
    private static final double SMOOTHING_SECONDS = 3;

    /**
     * A replica that could apply its backlog within this many seconds is considered to be keeping
     * up, regardless of the write rate.
     */
    private static final double KEEPING_UP_SECONDS = 1;

    private long lastSampleNanos;
    private long applied = -1;
    private long committed;
    private double appliedPerSecond;
    private double committedPerSecond;

    /**
     * Records a sample and returns the new estimate. Must be called periodically.
     *
     * @return the estimate in milliseconds, or empty if it is not known yet or the replica will
     *     never catch up at the current rates
     */
    OptionalLong update(long nanos, long appliedNow, long committedNow) {
      double seconds = (nanos - lastSampleNanos) / 1e9;
      if (applied >= 0 && seconds > 0) {
        double weight = 1 - Math.exp(-seconds / SMOOTHING_SECONDS);
        appliedPerSecond += weight * ((appliedNow - applied) / seconds - appliedPerSecond);
        committedPerSecond += weight * ((committedNow - committed) / seconds - committedPerSecond);
      }
      lastSampleNanos = nanos;
      applied = appliedNow;
      committed = committedNow;
      long behind = committedNow - appliedNow;
      if (behind <= 0) {
        return OptionalLong.of(0);
      }
      // The division yields infinity if the replica is stalled, in which case no estimate is
      // returned.
      double backlogSeconds = behind / appliedPerSecond;
      double needed =
          backlogSeconds <= KEEPING_UP_SECONDS
              ? backlogSeconds
              : behind / (appliedPerSecond - committedPerSecond);
      return needed > 0 && needed < Long.MAX_VALUE / 1e6
          ? OptionalLong.of(Math.round(needed * 1000))
          : OptionalLong.empty();
    }
  }
}
