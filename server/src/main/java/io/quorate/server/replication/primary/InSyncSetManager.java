package io.quorate.server.replication.primary;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Quorums;
import io.quorate.server.raft.Replicator;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the group's in-sync set and write quorum in line with the replication mode, on the primary.
 * Runs on its own thread.
 *
 * <p>A primary starts alone with a write quorum of one. A replica joins the set once it has caught
 * up, and the quorum grows to what the mode requires as the first replicas join. The quorum never
 * shrinks automatically: a lost replica still counts until another replica has replaced it.
 */
public final class InSyncSetManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(InSyncSetManager.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(1);

  /**
   * A replica that lags by at most this many entries counts as caught up, because it will receive
   * them shortly.
   */
  private static final long MAX_CAUGHT_UP_LAG = 1000;

  private final Replicator replicator;
  private final NodeConfig.Replication config;
  private final IntSupplier entryVersion;
  private final Proposer proposer;
  private final LocalState state;
  private final Executor flushExecutor;
  private final PeriodicTask thread;

  /**
   * The in-sync set that was last proposed, or null if that proposal definitely did not reach the
   * log.
   */
  private volatile @Nullable ReplicaSet proposed;

  private volatile long proposedTerm;

  /**
   * The in-sync set that has been flushed to this node's disk or is being flushed. Accessed only by
   * the polling thread.
   */
  private @Nullable ReplicaSet flushed;

  /**
   * Starts the polling thread.
   *
   * @param entryVersion supplies the newest log entry version that all members can apply
   * @param flushExecutor an executor that may block, used to flush the state
   */
  public InSyncSetManager(
      Replicator replicator,
      NodeConfig.Replication config,
      IntSupplier entryVersion,
      Proposer proposer,
      LocalState state,
      Executor flushExecutor) {
    this.state = state;
    this.flushExecutor = flushExecutor;
    this.replicator = replicator;
    this.config = config;
    this.entryVersion = entryVersion;
    this.proposer = proposer;
    this.thread = new PeriodicTask("quorate-replicas", POLL_INTERVAL, this::poll);
    replicator.onLeadershipChange(thread::wake);
  }

  private void poll() {
    Optional<ReplicaSet> current = replicator.replicas();
    current.ifPresent(this::flushIfChanged);
    if (!replicator.leadership().ready()
        || !isPrimary()
        || entryVersion.getAsInt() < Entry.REPLICA_SETS) {
      return;
    }
    Optional<ReplicaSet> next = next(current);
    if (next.isEmpty()
        || current.filter(next.get()::isEquivalentTo).isPresent()
        || (next.get().equals(proposed) && replicator.leadership().term() == proposedTerm)) {
      return;
    }
    LOG.info(
        "proposing a write quorum of {} among {} in mode {}",
        next.get().rule(),
        names(next.get().members().stream()),
        next.get().mode());
    proposed = next.get();
    proposedTerm = replicator.leadership().term();
    NodeThreads.whenDone(
        proposer.propose(new Command.SetReplicas(next.get()), Deadline.after(PROPOSAL_TIMEOUT)),
        (placed, failure) -> onProposalDone(failure));
  }

  /**
   * Flushes the state once it contains a new in-sync set. Every member must still know the set
   * after a crash. Otherwise a primary might wait for members that no longer count, and replicas
   * could not rule out data loss under an earlier write quorum.
   */
  private void flushIfChanged(ReplicaSet current) {
    if (!current.equals(flushed)
        && state.query(Engine::replicas).filter(Optional.of(current)::equals).isPresent()) {
      flushed = current;
      flushExecutor.execute(() -> state.query(Engine::flush));
    }
  }

  private void onProposalDone(@Nullable Throwable failure) {
    if (failure instanceof RequestException e && e.error().getOutcome() == Outcome.NOT_APPLIED) {
      proposed = null;
    } else {
      thread.wake();
    }
  }

  /**
   * Returns whether this node is the only voter, and is either configured as a primary or has
   * already been one.
   */
  private boolean isPrimary() {
    Membership membership = replicator.membership();
    return !replicator.origin().isElected()
        && (config.hasPrimary() || replicator.hasPrimary())
        && membership.voters().equals(Set.of(replicator.self()))
        && membership.previousVoters().isEmpty();
  }

  /**
   * Returns whether the group is led by an appointed primary rather than an elected leader. On the
   * primary, this is true even before the log records it, which happens only once all members can
   * read such an entry.
   */
  public boolean hasPrimary() {
    return replicator.hasPrimary() || isPrimary();
  }

  /**
   * Returns the in-sync set that should be in effect, or empty if more replicas must join or become
   * reachable first.
   */
  private Optional<ReplicaSet> next(Optional<ReplicaSet> current) {
    Membership membership = replicator.membership();
    Set<String> before = current.map(ReplicaSet::members).orElse(Set.of());
    Set<String> members = new HashSet<>(Set.of(replicator.self()));
    for (String learner : membership.learners()) {
      if (before.contains(learner) || hasCaughtUp(learner)) {
        members.add(learner);
      }
    }
    int quorum =
        Math.min(
            requiredQuorum(current),
            Math.max(members.size(), current.map(ReplicaSet::rule).orElse(1)));
    if (quorum > members.size()) {
      return Optional.empty();
    }
    ReplicaSet next =
        new ReplicaSet(
            replicator.self(),
            members,
            quorum,
            mode(current).name(),
            mode(current).syncQuorum(),
            !members.containsAll(before),
            replicator.epoch());
    Set<String> reachable =
        members.stream().filter(member -> !isUnresponsive(member)).collect(Collectors.toSet());
    // A write quorum that the reachable members cannot meet would block all writes.
    return Quorums.isInEffect(next, current.orElse(null), reachable)
            && Quorums.meetsWriteQuorum(next, reachable)
        ? Optional.of(next)
        : Optional.empty();
  }

  private EffectiveMode mode(Optional<ReplicaSet> current) {
    // Until the first entry of an epoch takes effect, the state still describes the previous
    // epoch.
    return EffectiveMode.of(
        config,
        replicator.origin(),
        current
            .filter(set -> set.epoch() == replicator.epoch())
            .or(
                () ->
                    Optional.ofNullable(replicator.origin().lineage())
                        .map(EpochHistory::founding)));
  }

  /** Returns the write quorum that the mode requires, including the primary. */
  private int requiredQuorum(Optional<ReplicaSet> current) {
    return mode(current).members();
  }

  private boolean hasCaughtUp(String learner) {
    return !isUnresponsive(learner)
        && replicator.matchIndex(learner) >= replicator.commitIndex() - MAX_CAUGHT_UP_LAG;
  }

  private boolean isUnresponsive(String member) {
    return !member.equals(replicator.self())
        && replicator
            .sinceLastReply(member)
            .filter(since -> since.compareTo(replicator.unresponsiveAfter(CONTACT_TIMEOUT)) < 0)
            .isEmpty();
  }

  /** Returns why a write could not reach the write quorum now, or empty if it could. */
  public Optional<String> obstacle() {
    Optional<String> unconfirmed = replicator.unconfirmedReason();
    if (unconfirmed.isPresent()) {
      return unconfirmed;
    }
    Optional<ReplicaSet> known = replicator.replicas();
    int replicas = known.map(current -> current.members().size() - 1).orElse(0);
    EffectiveMode mode = mode(known);
    if (mode.isSync() && isPrimary() && replicas < mode.syncQuorum()) {
      return Optional.of(
          "mode sync waits for %d replicas, and %s: start %d more"
              .formatted(
                  mode.syncQuorum(),
                  replicas == 0 ? "none has joined" : "only " + replicas + " have joined",
                  mode.syncQuorum() - replicas));
    }
    return known
        .flatMap(this::quorumShortfall)
        .or(() -> replicator.nextReplicas().flatMap(this::quorumShortfall));
  }

  private Optional<String> quorumShortfall(ReplicaSet current) {
    if (replicator.isBecomingLeader()) {
      return Optional.empty(); // no contact yet; writes wait for it
    }
    Membership membership = replicator.membership();
    List<String> listed =
        current.members().stream().filter(id -> membership.peer(id).isPresent()).toList();
    List<String> unresponsive = listed.stream().filter(this::isUnresponsive).toList();
    if (listed.size() - unresponsive.size() >= current.rule()) {
      return Optional.empty();
    }
    String reason =
        unresponsive.isEmpty()
            ? "too few are left after a replica was removed: start another replica"
            : names(unresponsive.stream())
                + " cannot be reached: restart it, or lower the requirement with `quorate"
                + " replication mode`; if it is permanently lost, start another replica and then"
                + " run `quorate node remove --force`";
    return Optional.of(
        "mode %s requires every write on %d members, and %s"
            .formatted(current.mode(), current.rule(), reason));
  }

  /**
   * Returns the replication mode and write quorum for this node's status, or empty if the group has
   * no primary. Works on any member.
   */
  public Optional<ReplicationModeStatus> status() {
    Optional<ReplicaSet> current = replicator.replicas();
    if (isPrimary()) {
      return Optional.of(
          ReplicationModeStatus.newBuilder()
              .setMode(mode(current).name())
              .setSyncQuorum(mode(current).syncQuorum())
              .setMembers(current.map(ReplicaSet::rule).orElse(1))
              .setDesiredMembers(requiredQuorum(current))
              .setBlockedReason(
                  replicator.isBecomingLeader()
                      ? "too few members are following the new primary so far"
                      : obstacle().orElse(""))
              .addAllMemberIds(current.map(ReplicaSet::members).orElse(Set.of()))
              .build());
    }
    return current.map(
        known ->
            ReplicationModeStatus.newBuilder()
                .setMode(known.mode())
                .setSyncQuorum(known.syncQuorum())
                .setMembers(known.rule())
                .setDesiredMembers(known.rule())
                .build());
  }

  private String names(Stream<String> members) {
    return members.map(replicator.membership()::nameOf).sorted().collect(Collectors.joining(", "));
  }

  @Override
  public void close() {
    thread.close();
  }
}
