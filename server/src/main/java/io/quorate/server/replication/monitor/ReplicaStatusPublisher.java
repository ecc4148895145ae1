package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.Replicas;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.proto.v1.UnreplicatedWrites;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.UnreachablePrimaryAdvice;
import io.quorate.status.HaltedReplica;
import io.quorate.status.ReplicaState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the leader's view of every replica available on all nodes. The leader broadcasts the
 * replica statuses to all members five times per second, or half as often while no replica lags,
 * from the ticker thread. A replica that stops receiving them estimates for itself how stale its
 * data may be.
 */
public final class ReplicaStatusPublisher implements BackgroundTask.Work {
  /** How often {@link #run} must be called. */
  public static final Duration INTERVAL = Duration.ofMillis(200);

  /**
   * The minimum time for which a replica treats the replica statuses that the leader last broadcast
   * as current.
   */
  private static final Duration BROADCAST_VALIDITY = Duration.ofSeconds(1);

  private record Broadcast(List<ReplicaStatus> replicas, long nanos) {}

  private final Replicator replicator;
  private final ReplicaClassifier classifier;
  private final ReplicaLagMonitor lagMonitor;
  private final PeerTransport transport;
  private final Supplier<Replicas.Builder> newBroadcast;
  private final Predicate<String> isWitness;
  private final BooleanSupplier isHalted;
  private final LongSupplier nanoTime;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Broadcast lastBroadcast;
  // The replicas that were not serving reads at the last check. Only the ticker thread accesses
  // this field and the next one.
  private Set<String> notServingReads = Set.of();
  private boolean maySkipBroadcast;

  /**
   * Creates a publisher.
   *
   * @param newBroadcast supplies a broadcast with all fields except the replica statuses
   * @param isWitness tests whether a member is a witness and therefore cannot serve reads
   * @param isHalted tests whether this node has halted
   */
  public ReplicaStatusPublisher(
      Replicator replicator,
      ReplicaClassifier classifier,
      ReplicaLagMonitor lagMonitor,
      PeerTransport transport,
      Supplier<Replicas.Builder> newBroadcast,
      Predicate<String> isWitness,
      BooleanSupplier isHalted,
      LongSupplier nanoTime) {
    this.isHalted = isHalted;
    this.isWitness = isWitness;
    this.replicator = replicator;
    this.classifier = classifier;
    this.lagMonitor = lagMonitor;
    this.transport = transport;
    this.newBroadcast = newBroadcast;
    this.nanoTime = nanoTime;
    this.lastBroadcast = new Broadcast(List.of(), nanoTime.getAsLong());
  }

  /** Records the replica statuses that the leader has broadcast. Thread-safe. */
  public void onBroadcast(List<ReplicaStatus> replicas) {
    lastBroadcast = new Broadcast(replicas, nanoTime.getAsLong());
  }

  /**
   * Registers a listener that is called when the set of replicas that serve reads changes. The
   * listener runs on the ticker thread and must not block.
   */
  public void onRotationChange(Runnable listener) {
    listeners.add(listener);
  }

  /**
   * Returns the status of every replica that this node knows of. On a replica, the list always
   * includes the replica itself. Thread-safe.
   */
  public List<ReplicaStatus> all() {
    boolean isLeader = replicator.leadership().isLeader();
    return Stream.concat(
            self().stream(),
            lastBroadcast.replicas().stream()
                .filter(status -> !status.getNodeId().equals(replicator.self()))
                .map(status -> isLeader ? withConnection(status, status.getNodeId()) : status))
        .map(status ->
            isWitness.test(status.getNodeId())
                ? status.toBuilder().setServesReads(false).build()
                : status)
        .toList();
  }

  /** Returns this node's own status as a replica, or empty if it is the leader. Thread-safe. */
  public Optional<ReplicaStatus> self() {
    Leadership leadership = replicator.leadership();
    String leader = UnreachablePrimaryAdvice.primaryOf(replicator).orElse(leadership.leader());
    if (leadership.isLeader()) {
      return Optional.empty();
    }
    ReplicaStatus own = ownStatus(lastBroadcast);
    return Optional.of(
        isHalted.getAsBoolean() ? HaltedReplica.of(own) : withConnection(own, leader));
  }

  /**
   * Marks the replica as disconnected, without waiting for a timeout, if the connection to {@code
   * peer} is broken.
   */
  private ReplicaStatus withConnection(ReplicaStatus replica, String peer) {
    return transport.isBroken(peer)
        ? replica.toBuilder()
            .setReplicaState(ReplicaState.DISCONNECTED.label())
            .setCatchUpMs(-1)
            .build()
        : replica;
  }

  /**
   * Returns the replica statuses to export as metrics. The leader exports the status of every
   * replica, and a replica exports only its own.
   */
  public List<ReplicaStatus> measured() {
    return self().map(List::of).orElseGet(this::all);
  }

  /**
   * Returns the acknowledged writes that would be lost if this node's disk failed. Returns empty if
   * there are none or if this node is not the leader. Thread-safe.
   */
  public Optional<UnreplicatedWrites> unreplicated() {
    return replicator.leadership().ready() ? lagMonitor.unreplicated() : Optional.empty();
  }

  /** Returns whether every replica is known to be connected and up to date. Thread-safe. */
  public boolean areAllConnected() {
    return all().stream().allMatch(ReplicaStatusPublisher::isConnected);
  }

  private static boolean isConnected(ReplicaStatus status) {
    return ReplicaState.of(status.getReplicaState()) == ReplicaState.CONNECTED;
  }

  /** Returns whether clients should read from the given member. */
  public boolean servesReads(String id) {
    return all().stream()
        .noneMatch(status ->
            status.getNodeId().equals(id) && status.hasServesReads() && !status.getServesReads());
  }

  private ReplicaStatus ownStatus(Broadcast last) {
    String id = replicator.self();
    Optional<ReplicaStatus> reported =
        last.replicas().stream().filter(status -> status.getNodeId().equals(id)).findFirst();
    Duration age = Duration.ofNanos(nanoTime.getAsLong() - last.nanos());
    Duration timeout = replicator.unresponsiveAfter(BROADCAST_VALIDITY);
    if (last.replicas().isEmpty()
        && replicator
            .sinceLeaderContact()
            .filter(sinceContact -> sinceContact.compareTo(timeout) < 0)
            .isPresent()) {
      // The leader is alive but broadcasts no replica statuses, so it must be running the previous
      // Quorate release.
      return ReplicaStatus.newBuilder()
          .setNodeId(id)
          .setId(replicator.membership().nameOf(id))
          .setLagMs(-1)
          .setCatchUpMs(-1)
          .build();
    }
    return reported.isPresent() && age.compareTo(timeout) <= 0
        ? reported.get()
        : estimateOwnStatus(reported, age, last.replicas().isEmpty());
  }

  /**
   * Estimates this node's replica status when no recent status broadcast from the leader includes
   * this node.
   *
   * @param unknown true if no broadcast has arrived since startup. Otherwise the last broadcast is
   *     outdated or omits this node, for example because this node sent it while it was the leader
   */
  private ReplicaStatus estimateOwnStatus(
      Optional<ReplicaStatus> reported, Duration age, boolean unknown) {
    ReplicaStatus.Builder self =
        reported
            .map(ReplicaStatus::toBuilder)
            .orElseGet(() ->
                ReplicaStatus.newBuilder()
                    .setNodeId(replicator.self())
                    .setId(replicator.membership().nameOf(replicator.self())));
    Duration maxStaleness = age.plusMillis(Math.max(0, self.getLagMs()));
    boolean syncing = unknown || ReplicaState.of(self.getReplicaState()) == ReplicaState.SYNCING;
    classifier.classify(self, maxStaleness, age, syncing);
    return self.clearLagEntries()
        .clearLagOperations()
        .clearLagBytes()
        .setLagMs(unknown ? -1 : maxStaleness.toMillis())
        .setCatchUpMs(-1)
        .build();
  }

  @Override
  public void run() {

    if (replicator.leadership().isLeader()) {
      onBroadcast(
          lagMonitor.poll().stream()
              .map(status -> withConnection(status, status.getNodeId()))
              .toList());
      boolean isQuiet =
          lastBroadcast.replicas().stream().allMatch(it -> it.getLagMs() == 0 && isConnected(it));
      boolean skip = isQuiet && maySkipBroadcast;
      maySkipBroadcast = isQuiet && !skip;
      if (!skip) {
        broadcast();
      }
    } else {
      lagMonitor.reset();
    }
    Set<String> now =
        all().stream()
            .filter(status -> status.hasServesReads() && !status.getServesReads())
            .map(ReplicaStatus::getNodeId)
            .collect(Collectors.toSet());
    if (!now.equals(notServingReads)) {
      notServingReads = now;
      listeners.forEach(Runnable::run);
    }
  }

  private void broadcast() {
    var replicas = newBroadcast.get().addAllReplicas(lastBroadcast.replicas());
    PeerFrame frame = PeerFrame.newBuilder().setReplicas(replicas).build();
    replicator.otherMemberIds().forEach(id -> transport.sendNotification(id, frame));
  }
}
