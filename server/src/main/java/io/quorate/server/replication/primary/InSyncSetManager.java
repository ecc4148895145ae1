package io.quorate.server.replication.primary;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReplicationRule;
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
 * On a primary: sees to it that its group's replica set is what the configuration asks for. A
 * primary starts alone and waits for nobody. A replica counts once it has caught up, and with the
 * first ones the mode's rule comes into force. It never falls by itself: a replica that is gone
 * counts until another one has taken its place.
 */
public final class InSyncSetManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(InSyncSetManager.class);
  private static final Duration LOOK = Duration.ofMillis(200);
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration SILENT = Duration.ofSeconds(1);

  /** A replica that lacks fewer entries has them in a moment. */
  private static final long CAUGHT_UP = 1000;

  private final Replicator replicator;
  private final NodeConfig.Replication config;
  private final IntSupplier entryVersion;
  private final Proposer proposer;
  private final LocalState state;
  private final Executor flushing;
  private final PeriodicTask thread;

  /** What was proposed last, unless it surely is in no log; and when. */
  private volatile @Nullable ReplicaSet asked;

  private volatile long askedTerm;

  /** On this node's disk, or about to be. Only touched by the thread. */
  private @Nullable ReplicaSet kept;

  /**
   * @param entryVersion the newest that all members apply
   * @param flushing may block
   */
  public InSyncSetManager(
      Replicator replicator,
      NodeConfig.Replication config,
      IntSupplier entryVersion,
      Proposer proposer,
      LocalState state,
      Executor flushing) {
    this.state = state;
    this.flushing = flushing;
    this.replicator = replicator;
    this.config = config;
    this.entryVersion = entryVersion;
    this.proposer = proposer;
    this.thread = new PeriodicTask("quorate-replicas", LOOK, this::look);
    replicator.onLeadershipChange(thread::wake);
  }

  private void look() {
    Optional<ReplicaSet> now = replicator.replicas();
    now.ifPresent(this::keep);
    if (!replicator.leadership().ready()
        || !isPrimary()
        || entryVersion.getAsInt() < Entry.REPLICA_SETS) {
      return;
    }
    Optional<ReplicaSet> next = next(now);
    if (next.isEmpty()
        || now.filter(next.get()::isLike).isPresent()
        || (next.get().equals(asked) && replicator.leadership().term() == askedTerm)) {
      return;
    }
    LOG.info(
        "writes wait for {} of {}: mode {}",
        next.get().rule(),
        names(next.get().members().stream()),
        next.get().mode());
    asked = next.get();
    askedTerm = replicator.leadership().term();
    NodeThreads.whenDone(
        proposer.propose(new Command.SetReplicas(next.get()), Deadline.after(PATIENCE)),
        (placed, failure) -> settled(failure));
  }

  /**
   * After a crash each member must know it: a primary might wait for members that do not count, and
   * replicas could not rule out a loss under an earlier rule.
   */
  private void keep(ReplicaSet now) {
    if (!now.equals(kept)
        && state.ask(Engine::replicas).filter(Optional.of(now)::equals).isPresent()) {
      kept = now;
      flushing.execute(() -> state.ask(Engine::flush));
    }
  }

  private void settled(@Nullable Throwable failure) {
    if (failure instanceof RequestException refused
        && refused.error().getOutcome() == Outcome.NOT_APPLIED) {
      asked = null;
    } else {
      thread.wake();
    }
  }

  /** Whether this node is the only voter, and is meant to be a primary or has been one. */
  private boolean isPrimary() {
    Membership membership = replicator.membership();
    return !replicator.origin().isElected()
        && (config.hasPrimary() || replicator.hasPrimary())
        && membership.voters().equals(Set.of(replicator.self()))
        && membership.previousVoters().isEmpty();
  }

  /**
   * Whether one primary leads the group, which nobody elects. On the primary also before its log
   * says so, which takes until all members can read that.
   */
  public boolean hasPrimary() {
    return replicator.hasPrimary() || isPrimary();
  }

  /** Empty while others must join first, or must be reached for it. */
  private Optional<ReplicaSet> next(Optional<ReplicaSet> now) {
    Membership membership = replicator.membership();
    Set<String> before = now.map(ReplicaSet::members).orElse(Set.of());
    Set<String> members = new HashSet<>(Set.of(replicator.self()));
    for (String learner : membership.learners()) {
      if (before.contains(learner) || hasCaughtUp(learner)) {
        members.add(learner);
      }
    }
    int rule = Math.min(wanted(now), Math.max(members.size(), now.map(ReplicaSet::rule).orElse(1)));
    if (rule > members.size()) {
      return Optional.empty();
    }
    ReplicaSet next =
        new ReplicaSet(
            replicator.self(),
            members,
            rule,
            mode(now).word(),
            mode(now).syncQuorum(),
            !members.containsAll(before),
            replicator.epoch());
    Set<String> reached =
        members.stream().filter(member -> !isSilent(member)).collect(Collectors.toSet());
    // A rule that fewer could meet than are in touch would stop all writes.
    return Quorums.isInForce(next, now.orElse(null), reached) && Quorums.isHeld(next, reached)
        ? Optional.of(next)
        : Optional.empty();
  }

  private EffectiveMode mode(Optional<ReplicaSet> now) {
    // Until an epoch's first entry is in force, the state tells of the epoch before.
    return EffectiveMode.of(
        config,
        replicator.origin(),
        now.filter(set -> set.epoch() == replicator.epoch())
            .or(
                () ->
                    Optional.ofNullable(replicator.origin().lineage())
                        .map(EpochHistory::founding)));
  }

  /** Members that a write is to wait for. */
  private int wanted(Optional<ReplicaSet> now) {
    return mode(now).members();
  }

  private boolean hasCaughtUp(String learner) {
    return !isSilent(learner)
        && replicator.matchIndex(learner) >= replicator.commitIndex() - CAUGHT_UP;
  }

  private boolean isSilent(String member) {
    return !member.equals(replicator.self())
        && replicator
            .sinceLastReply(member)
            .filter(since -> since.compareTo(replicator.silence(SILENT)) < 0)
            .isEmpty();
  }

  /** Why a write could not be held by as many members as the mode demands; empty = it could. */
  public Optional<String> obstacle() {
    Optional<String> unconfirmed = replicator.unconfirmedBecause();
    if (unconfirmed.isPresent()) {
      return unconfirmed;
    }
    Optional<ReplicaSet> known = replicator.replicas();
    int replicas = known.map(now -> now.members().size() - 1).orElse(0);
    EffectiveMode mode = mode(known);
    if (mode.isSync() && isPrimary() && replicas < mode.syncQuorum()) {
      return Optional.of(
          "mode sync waits for %d replicas, and %s: start %d more"
              .formatted(
                  mode.syncQuorum(),
                  replicas == 0 ? "none has joined" : "only " + replicas + " have joined",
                  mode.syncQuorum() - replicas));
    }
    return known.flatMap(this::missing).or(() -> replicator.nextReplicas().flatMap(this::missing));
  }

  private Optional<String> missing(ReplicaSet now) {
    if (replicator.isTakingOver()) {
      return Optional.empty(); // it has not spoken with them yet, and writes wait for that
    }
    Membership membership = replicator.membership();
    List<String> listed =
        now.members().stream().filter(id -> membership.peer(id).isPresent()).toList();
    List<String> silent = listed.stream().filter(this::isSilent).toList();
    if (listed.size() - silent.size() >= now.rule()) {
      return Optional.empty();
    }
    String why =
        silent.isEmpty()
            ? "too few are left since a replica was removed: start another one"
            : names(silent.stream())
                + " cannot be reached: restart it, or lower the requirement with `quorate"
                + " replication mode`; if it is permanently lost, start another replica and then"
                + " run `quorate node remove --force`";
    return Optional.of(
        "mode %s requires every write on %d members, and %s"
            .formatted(now.mode(), now.rule(), why));
  }

  /** Empty where there is no primary. Any node. */
  public Optional<ReplicationRule> status() {
    Optional<ReplicaSet> now = replicator.replicas();
    if (isPrimary()) {
      return Optional.of(
          ReplicationRule.newBuilder()
              .setMode(mode(now).word())
              .setSyncQuorum(mode(now).syncQuorum())
              .setMembers(now.map(ReplicaSet::rule).orElse(1))
              .setWanted(wanted(now))
              .setObstacle(
                  replicator.isTakingOver()
                      ? "too few members follow the new primary yet"
                      : obstacle().orElse(""))
              .addAllMemberIds(now.map(ReplicaSet::members).orElse(Set.of()))
              .build());
    }
    return now.map(
        known ->
            ReplicationRule.newBuilder()
                .setMode(known.mode())
                .setSyncQuorum(known.syncQuorum())
                .setMembers(known.rule())
                .setWanted(known.rule())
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
