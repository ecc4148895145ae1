package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.CopiesWord;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.v1.AtRisk;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.UnreachablePrimary;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the leader says of each replica, known on every node: the leader tells all members five
 * times a second. A replica that its word does not reach says how old its state may be.
 */
public final class ReplicaStatusPublisher implements PeriodicTask.Task {
  /** In ticks. */
  private static final int SELDOM = 20;

  /** A word of the leader holds for so long, at least. */
  private static final Duration FRESH = Duration.ofSeconds(1);

  private record Word(List<ReplicaStatus> replicas, long nanos) {}

  private final Replicator replicator;
  private final ReplicaClassifier rules;
  private final ReplicaLagMonitor watch;
  private final PeerTransport links;
  private final Supplier<CopiesWord> copies;
  private final Predicate<String> witness;
  private final LongSupplier nanoTime;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Word word;
  private Set<String> unread = Set.of(); // this and below only touched by the ticker
  private int looks;

  /**
   * @param copies what the leader says of the members' data
   * @param witness whether a member has no data to read
   */
  public ReplicaStatusPublisher(
      Replicator replicator,
      ReplicaClassifier rules,
      ReplicaLagMonitor watch,
      PeerTransport links,
      Supplier<CopiesWord> copies,
      Predicate<String> witness,
      LongSupplier nanoTime) {
    this.witness = witness;
    this.replicator = replicator;
    this.rules = rules;
    this.watch = watch;
    this.links = links;
    this.copies = copies;
    this.nanoTime = nanoTime;
    this.word = new Word(List.of(), nanoTime.getAsLong());
  }

  /** The leader's word. Any thread. */
  public void told(List<ReplicaStatus> replicas) {
    word = new Word(replicas, nanoTime.getAsLong());
  }

  /** Called when clients are to read elsewhere than before, on a thread that must not block. */
  public void onRotationChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Every replica, as far as this node knows; on a replica that is at least itself. Any thread. */
  public List<ReplicaStatus> all() {
    boolean leads = replicator.leadership().leads();
    return Stream.concat(
            self().stream(),
            word.replicas().stream()
                .filter(each -> !each.getNodeId().equals(replicator.self()))
                .map(each -> leads ? withConnection(each, each.getNodeId()) : each))
        .map(
            each ->
                witness.test(each.getNodeId())
                    ? each.toBuilder().setServesReads(false).build()
                    : each)
        .toList();
  }

  /** This node as a replica; empty while it leads. Any thread. */
  public Optional<ReplicaStatus> self() {
    Leadership leadership = replicator.leadership();
    String leader = UnreachablePrimary.primaryOf(replicator).orElse(leadership.leader());
    return leadership.leads() ? Optional.empty() : Optional.of(withConnection(own(word), leader));
  }

  /** A broken connection to the peer makes the replica disconnected without any timeout. */
  private ReplicaStatus withConnection(ReplicaStatus replica, String peer) {
    return links.isBroken(peer)
        ? replica.toBuilder()
            .setReplicaState(ReplicaClassifier.DISCONNECTED)
            .setCatchUpMs(-1)
            .build()
        : replica;
  }

  /** On a replica itself, on the leader each of them. */
  public List<ReplicaStatus> measured() {
    return self().map(List::of).orElseGet(this::all);
  }

  /** What would be lost with this node's disk; empty = nothing, or it does not lead. Any thread. */
  public Optional<AtRisk> atRisk() {
    return replicator.leadership().ready() ? watch.atRisk() : Optional.empty();
  }

  /** Whether clients are to read from this member. */
  public boolean serveReads(String id) {
    return all().stream()
        .noneMatch(
            each -> each.getNodeId().equals(id) && each.hasServesReads() && !each.getServesReads());
  }

  private ReplicaStatus own(Word last) {
    String id = replicator.self();
    Optional<ReplicaStatus> told =
        last.replicas().stream().filter(each -> each.getNodeId().equals(id)).findFirst();
    Duration age = Duration.ofNanos(nanoTime.getAsLong() - last.nanos());
    Duration silence = replicator.silence(FRESH);
    if (last.replicas().isEmpty()
        && replicator
            .sinceLeaderHeard()
            .filter(heard -> heard.compareTo(silence) < 0)
            .isPresent()) {
      // It follows a leader that says nothing of replicas: one of the version before.
      return ReplicaStatus.newBuilder()
          .setNodeId(id)
          .setId(replicator.membership().nameOf(id))
          .setLagMs(-1)
          .setCatchUpMs(-1)
          .build();
    }
    return told.isPresent() && age.compareTo(silence) <= 0
        ? told.get()
        : alone(told, age, last.replicas().isEmpty());
  }

  /**
   * What this node can say of itself when the leader has said nothing of it for so long.
   *
   * @param unknown no leader has spoken since the start; else this node may have led
   */
  private ReplicaStatus alone(Optional<ReplicaStatus> told, Duration age, boolean unknown) {
    ReplicaStatus.Builder self =
        told.map(ReplicaStatus::toBuilder)
            .orElseGet(
                () ->
                    ReplicaStatus.newBuilder()
                        .setNodeId(replicator.self())
                        .setId(replicator.membership().nameOf(replicator.self())));
    Duration oldest = age.plusMillis(Math.max(0, self.getLagMs()));
    boolean syncing = unknown || self.getReplicaState().equals(ReplicaClassifier.SYNCING);
    rules.judge(self, oldest, age, syncing);
    return self.clearLagEntries()
        .clearLagOperations()
        .clearLagBytes()
        .setLagMs(unknown ? -1 : oldest.toMillis())
        .setCatchUpMs(-1)
        .build();
  }

  @Override
  public void run() {
    if (looks++ % SELDOM != 0) {
      return;
    }
    if (replicator.leadership().leads()) {
      told(watch.look().stream().map(each -> withConnection(each, each.getNodeId())).toList());
      LinkFrame news =
          LinkFrame.newBuilder()
              .setReplicas(
                  io.quorate.proto.internal.v1.Replicas.newBuilder()
                      .addAllReplicas(word.replicas())
                      .setCopies(copies.get()))
              .build();
      replicator.others().forEach(id -> links.tell(id, news));
    } else {
      watch.forget();
    }
    Set<String> now =
        all().stream()
            .filter(each -> each.hasServesReads() && !each.getServesReads())
            .map(ReplicaStatus::getNodeId)
            .collect(Collectors.toSet());
    if (!now.equals(unread)) {
      unread = now;
      listeners.forEach(Runnable::run);
    }
  }
}
