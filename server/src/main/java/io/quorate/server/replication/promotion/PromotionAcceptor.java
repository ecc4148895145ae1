package io.quorate.server.replication.promotion;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.ClusterCodec;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.internal.v1.Seal;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.VoteRestriction;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the steps of a promotion on this node, like an acceptor in Paxos: it reports the node's
 * state, seals the node (promises a ballot and freezes the log), and enters a new epoch.
 * Thread-safe. Steps run one at a time, and methods may block.
 */
public final class PromotionAcceptor {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionAcceptor.class);

  /** How long a primary that is being replaced may take to finish in-flight writes. */
  static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(3);

  /**
   * How long a state query waits for another promotion request to finish before reporting this node
   * as busy. A request that opens the state store can take minutes.
   */
  private static final Duration QUERY_LOCK_TIMEOUT = Duration.ofMillis(300);

  /** How long a shutdown waits for a running step. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final String name;
  private final DataDirectory directory;
  private final PromotionParticipant participant;
  private final ReentrantLock step = new ReentrantLock();
  private volatile boolean stopping;

  /**
   * The {@link System#nanoTime} at which this node last made progress in a promotion, by freezing
   * its log or by entering the new epoch. It is used to detect a stalled promotion.
   */
  private volatile long waitingSinceNanos = System.nanoTime();

  /**
   * The deadline until which this node reports to other members that it is coordinating a
   * promotion.
   */
  private volatile Deadline promotingUntil = Deadline.after(Duration.ZERO);

  /**
   * Creates the acceptor for this node.
   *
   * @param name the name of this node
   */
  public PromotionAcceptor(String name, DataDirectory directory, PromotionParticipant participant) {
    this.name = name;
    this.directory = directory;
    this.participant = participant;
  }

  /**
   * Announces that this node is coordinating a promotion. For the given duration, members that can
   * reach this node reject promotion requests.
   */
  void announcePromotion(Duration limit) {
    promotingUntil = Deadline.after(limit);
  }

  /**
   * Returns this node's Raft group with its latest known members. Throws a {@code RequestException}
   * if the node has not joined a cluster.
   */
  GroupSpec group() {
    return participant
        .group()
        .or(directory::enteredGroup)
        .orElseThrow(PromotionAcceptor::notAMember);
  }

  /**
   * Returns this node's Raft group, including every member that could tell this node about a more
   * recent promotion. Throws a {@code RequestException} if the node has not joined a cluster.
   */
  GroupSpec lastKnownGroup() throws IOException {
    Optional<GroupSpec> current = participant.group();
    return (current.isPresent() ? current : participant.storedGroup())
        .orElseThrow(PromotionAcceptor::notAMember);
  }

  /**
   * Persists the current member list, so that after a restart this node can ask the members whether
   * a new primary was promoted in the meantime.
   */
  void persistMembers() {
    // Take the lock, so that a promotion cannot change the epoch after the group has been read.
    if (step.tryLock()) {
      try {
        participant
            .group()
            .filter(group -> group.peer(directory.nodeId()).isPresent())
            .filter(group -> directory.enteredGroup().filter(group::isEquivalentTo).isEmpty())
            .ifPresent(directory::enter);
      } finally {
        step.unlock();
      }
    }
  }

  /**
   * Returns whether this node may enter the given epoch. As in Paxos, the node must refuse if it
   * has promised a higher ballot.
   */
  boolean accepts(GroupSpec next) {
    return directory
        .promisedBallot()
        .filter(promised -> promised.accepts(Ballot.of(next)))
        .isPresent();
  }

  /**
   * Executes one request from the promotion coordinator and returns this node's state. A rejection
   * is returned as an error in the reply rather than thrown.
   */
  public PromotionStepReply handle(PromotionStepRequest request) {
    PromotionStepReply.Builder reply =
        PromotionStepReply.newBuilder().setNodeId(directory.nodeId()).setName(name);
    if (request.getQuery().getBrief()) {
      directory.enteredGroup().ifPresent(formed -> reply.setGroup(group().toProto()));
      return reply.build();
    }
    if (!acquireStepLock(request)) {
      return busy(directory, name + " is entering an epoch");
    }
    try {
      executeStep(request);
      describe(reply);
      if (request.getQuery().hasUncommittedAfter()) {
        UncommittedWritesCollector tail = new UncommittedWritesCollector();
        participant.entriesAfter(request.getQuery().getUncommittedAfter(), tail::add);
        reply.setUncommitted(tail.toProto());
      }
    } catch (RequestException refusal) {
      reply.setError(refusal.error());
    } catch (IOException | RuntimeException e) {
      if (stopping) {
        LOG.info(
            "the shutdown aborted the promotion step {}: {}", request.getStepCase(), e.toString());
      } else {
        LOG.error("a promotion step failed: {}", request.getStepCase(), e);
      }
      reply.setError(
          RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, e.toString()).error());
    } finally {
      step.unlock();
    }
    return reply.build();
  }

  /**
   * Returns the reply of a node that is too busy to report its full state. The reply still includes
   * the node's epoch, which other members must be able to learn at any time.
   */
  public static PromotionStepReply busy(DataDirectory directory, String reason) {
    PromotionStepReply.Builder reply =
        PromotionStepReply.newBuilder()
            .setNodeId(directory.nodeId())
            .setBusy(true)
            .setError(RequestException.unavailable(reason).error());
    directory.enteredGroup().ifPresent(group -> reply.setGroup(group.toProto()));
    return reply.build();
  }

  /** Rejects all further steps, because the node is shutting down. */
  public void stop() {
    stopping = true;
  }

  /** Waits for a step that began before {@link #stop}, which may still use the data directory. */
  public void awaitStopped() {
    if (Uninterruptibles.tryLockUninterruptibly(step, STOP_TIMEOUT)) {
      step.unlock();
    } else {
      LOG.warn("a promotion step did not finish within {} s", STOP_TIMEOUT.toSeconds());
    }
  }

  private boolean acquireStepLock(PromotionStepRequest request) {
    if (!request.hasQuery()) {
      if (!step.tryLock()) {
        if (isForLaterEpoch(request)) {
          // An older promotion may hold the lock while it downloads a snapshot. Abort that
          // download, so that the newer promotion can proceed.
          participant.stopCopying();
        }
        step.lock();
      }
      return true;
    }
    try {
      return step.tryLock(QUERY_LOCK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Returns whether the request belongs to a newer promotion, with a higher epoch number, than the
   * last one that this node agreed to.
   */
  private boolean isForLaterEpoch(PromotionStepRequest request) {
    long requestedEpoch =
        request.hasSeal()
            ? request.getSeal().getBallot().getEpoch()
            : request.getEnter().getEpoch();
    return directory
        .promisedBallot()
        .filter(promised -> promised.epoch() < requestedEpoch)
        .isPresent();
  }

  @GuardedBy("step")
  private void executeStep(PromotionStepRequest request) throws IOException {
    if (stopping) {
      throw RequestException.unavailable(name + " is shutting down");
    }
    GroupSpec current = directory.enteredGroup().orElseThrow(PromotionAcceptor::notAMember);
    if (!current.groupId().equals(request.getClusterId())) {
      throw notAMember();
    }
    switch (request.getStepCase()) {
      case QUERY -> {}
      case SEAL -> seal(request.getSeal());
      case ENTER -> enter(GroupSpec.of(request.getEnter()));
      case STEP_NOT_SET ->
          throw RequestException.invalid("the promotion request does not specify a step");
    }
  }

  private static RequestException notAMember() {
    return RequestException.of(
        ErrorCode.WRONG_CLUSTER, Outcome.NOT_APPLIED, "this node is not a member of that cluster");
  }

  /**
   * Promises the ballot, as a Paxos acceptor does, and stops accepting log entries. The order
   * matters: the promise is persisted, then the log is frozen, and only then is the last log
   * position reported. A primary keeps accepting writes until the promise is persisted.
   */
  @GuardedBy("step")
  private void seal(Seal seal) {
    Ballot ballot = new Ballot(seal.getBallot().getEpoch(), seal.getBallot().getId());
    checkAccepted(ballot);
    waitingSinceNanos = System.nanoTime();
    try {
      directory.promise(ballot);
    } catch (UncheckedIOException e) {
      LOG.error("a promotion step failed: {}", PromotionStepRequest.StepCase.SEAL, e);
      throw RequestException.refused(
          "%s cannot persist the promotion ballot (%s); fix its disk, or stop the node and try again"
              .formatted(name, e.getCause()));
    }
    try {
      if (!seal.getSuccessor().isEmpty()) {
        participant.yieldTo(seal.getSuccessor(), DRAIN_TIMEOUT);
      }
    } finally {
      participant.seal();
    }
    waitingSinceNanos = System.nanoTime();
    LOG.info(
        "{} has stopped accepting log entries for the promotion to epoch {}", name, ballot.epoch());
  }

  private void checkAccepted(Ballot ballot) {
    Ballot promised = directory.promisedBallot().orElseThrow();
    if (!promised.accepts(ballot)) {
      throw RequestException.unavailable(
          "%s has already promised a ballot for epoch %d".formatted(name, promised.epoch()));
    }
  }

  /**
   * Moves this node into the epoch that a promotion has started, either as the new primary or as a
   * replica.
   */
  @GuardedBy("step")
  private void enter(GroupSpec described) throws IOException {
    GroupSpec next = described.withInitialVoters();
    if (next.peer(directory.nodeId()).isEmpty()) {
      // The error is retryable, because only the leader knows whether this node was removed.
      throw RequestException.unavailable(
          "epoch %d does not list %s as a member".formatted(next.epoch(), name));
    }
    GroupSpec current = directory.enteredGroup().orElseThrow();
    checkAccepted(Ballot.of(next));
    if (!current.epochId().equals(next.epochId())) {
      if (isConflict(current, next)) {
        throw RequestException.refused(conflictMessage(current, next));
      }
      // Stop accepting log entries now, because this node may have missed the promotion
      // coordinator's request to do so.
      participant.seal();
      boolean restored = Objects.requireNonNull(next.history()).restored();
      if (!restored) {
        checkStartPosition(next);
      }
      if (restored || !participant.canContinueIn(next)) {
        participant.leave();
      }
      directory.enterEpoch(next);
      waitingSinceNanos = System.nanoTime();
      LOG.info("{} is entering epoch {}", name, next.epoch());
    }
    participant.enter(next);
  }

  /**
   * Verifies that this node's log ends exactly at the position that the promotion coordinator chose
   * as the start of the new epoch. Does nothing unless this node is the new primary.
   */
  @GuardedBy("step")
  private void checkStartPosition(GroupSpec next) throws IOException {
    EpochHistory history = Objects.requireNonNull(next.history());
    if (history.initialSet().primary().equals(directory.nodeId())
        && !participant
            .participantState()
            .orElseThrow(PromotionAcceptor::notAMember)
            .end()
            .equals(history.startPosition())) {
      // Record the promotion's ballot even though the request fails. Otherwise this node would
      // never resume accepting log entries.
      directory.promise(Ballot.of(next));
      throw RequestException.unavailable(
          "the log of %s does not end where epoch %d starts".formatted(name, next.epoch()));
    }
  }

  @GuardedBy("step")
  private boolean isConflict(GroupSpec current, GroupSpec next) throws IOException {
    EpochHistory history = next.history();
    return history == null
        || history.forkPoint(current).isEmpty()
        || history.isConflict(
            current,
            participant.participantState().orElseThrow(PromotionAcceptor::notAMember).end());
  }

  private String conflictMessage(GroupSpec current, GroupSpec next) {
    return "%s is in epoch %d (%s), which is not an ancestor of epoch %d (%s), so the cluster has two diverged histories. %s"
        .formatted(
            name,
            current.epoch(),
            current.epochId(),
            next.epoch(),
            next.epochId(),
            DivergenceCheck.RESOLUTION_ADVICE);
  }

  /**
   * Returns how long this node has been waiting for a promotion to complete since freezing its log,
   * or zero if it is not waiting.
   */
  Duration waitingTime() {
    return isSealed() || !participant.hasLeader()
        ? Duration.ofNanos(System.nanoTime() - waitingSinceNanos)
        : Duration.ZERO;
  }

  private boolean isSealed() {
    GroupSpec current = directory.enteredGroup().orElse(null);
    return current != null
        && !directory.promisedBallot().filter(Ballot.of(current)::equals).isPresent();
  }

  /**
   * Opens this node's Raft group, unless the group is already open or the node is waiting for a
   * promotion to complete. May be called again after a failure.
   */
  public void open() throws IOException {
    step.lock();
    try {
      if (!isSealed()) {
        participant.enter(directory.enteredGroup().orElseThrow());
      }
    } finally {
      step.unlock();
    }
  }

  /** Closes this node's Raft group and reopens it from the files on disk. */
  public void reopen() throws IOException {
    step.lock();
    try {
      participant.leave();
    } finally {
      step.unlock();
    }
    open();
  }

  @GuardedBy("step")
  private void describe(PromotionStepReply.Builder reply) throws IOException {
    Ballot promised = directory.promisedBallot().orElseThrow();
    PromotionParticipant.ParticipantState state =
        participant.participantState().orElseThrow(PromotionAcceptor::notAMember);
    TermIndex end = state.end();
    TermIndex applied = state.applied();
    reply
        .setSealed(isSealed())
        .setEtcdEnabled(participant.isEtcdEnabled())
        .setPromoting(!promotingUntil.isPast())
        .setGroup(state.group().toProto())
        .setLastTerm(end.term())
        .setLastIndex(Math.max(0, end.index()))
        .setHighWatermarkTerm(applied.term())
        .setHighWatermarkIndex(Math.max(0, applied.index()))
        .setServing(state.acceptsWrites())
        .setIneligibleReason(state.unfitReason())
        .addAllWitnesses(state.witnesses())
        .getPromisedBuilder()
        .setEpoch(promised.epoch())
        .setId(promised.id());
    directory
        .groupDirectory(state.group().groupId())
        .restoredPosition()
        .ifPresent(copied -> reply.setCopiedTerm(copied.term()).setCopiedIndex(copied.index()));
    VoteRestriction.read(directory.groupDirectory(state.group().groupId()).log())
        .filter(floor -> floor.isAbove(end, state.group()))
        .map(floor -> floor.requiredIn(state.group()))
        .ifPresent(floor -> reply.setFloorTerm(floor.term()).setFloorIndex(floor.index()));
    state.inDoubt().forEach(set -> reply.addInDoubt(ClusterCodec.encode(set)));
  }
}
