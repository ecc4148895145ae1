package io.quorate.server.replication.promotion;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.ClusterCodec;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.Seal;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ratis.log.VoteFloor;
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

/** This node's part in take-overs, one step at a time. Any thread; blocks. */
public final class PromotionAcceptor {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionAcceptor.class);

  /** For the last writes of a primary that is replaced. */
  private static final Duration LAST_WRITES = Duration.ofSeconds(3);

  /** How long a question waits for a step that is under way: opening a state can take minutes. */
  private static final Duration QUESTION = Duration.ofMillis(300);

  private final String name;
  private final DataDirectory directory;
  private final PromotionParticipant place;
  private final ReentrantLock step = new ReentrantLock();

  /** When this node was sealed, or entered an epoch, by {@link System#nanoTime}. */
  private volatile long waitsSince = System.nanoTime();

  /** Until when this node tells others that it drives a take-over. */
  private volatile Deadline promoting = Deadline.after(Duration.ZERO);

  /**
   * @param name of this node
   */
  public PromotionAcceptor(String name, DataDirectory directory, PromotionParticipant place) {
    this.name = name;
    this.directory = directory;
    this.place = place;
  }

  /** Others begin no take-over on request for so long, if they can ask this node. */
  void promotesFor(Duration limit) {
    promoting = Deadline.after(limit);
  }

  /** With the members as far as they are known; throws RequestException when it is in none. */
  GroupSpec group() {
    return place.group().or(directory::formed).orElseThrow(PromotionAcceptor::noMember);
  }

  /** With all members that may know of a later epoch; throws RequestException as above. */
  GroupSpec remembered() throws IOException {
    Optional<GroupSpec> now = place.group();
    return (now.isPresent() ? now : place.remembered()).orElseThrow(PromotionAcceptor::noMember);
  }

  /** Writes down who the members are, so that the next start can ask them for a later epoch. */
  void remember() {
    Optional<GroupSpec> now = place.group();
    if (step.tryLock()) { // nobody enters an epoch meanwhile
      try {
        now.filter(group -> group.peer(directory.nodeId()).isPresent())
            .filter(group -> directory.formed().filter(group::isLike).isEmpty())
            .ifPresent(directory::enter);
      } finally {
        step.unlock();
      }
    }
  }

  /** Whether this node may follow, or has not promised itself to a later epoch already. */
  boolean accepts(GroupSpec next) {
    return directory.promised().filter(promised -> promised.accepts(Ballot.of(next))).isPresent();
  }

  /** Takes the step. A refusal is in the answer, with where this node stands. */
  public TakeOverReply answer(TakeOverRequest request) {
    TakeOverReply.Builder reply =
        TakeOverReply.newBuilder().setNodeId(directory.nodeId()).setName(name);
    if (request.getLook().getBriefly()) {
      directory.formed().ifPresent(formed -> reply.setGroup(group().toProto()));
      return reply.build();
    }
    if (!acquired(request)) {
      return busy(directory, name + " is entering an epoch");
    }
    try {
      take(request);
      describe(reply);
      if (request.getLook().hasPendingAfter()) {
        UncommittedTail tail = new UncommittedTail();
        place.entriesAfter(request.getLook().getPendingAfter(), tail::add);
        reply.setPending(tail.toProto());
      }
    } catch (RequestException refusal) {
      reply.setError(refusal.error());
    } catch (IOException | RuntimeException failure) {
      LOG.error("a step of a take-over failed: {}", request.getStepCase(), failure);
      reply.setError(
          RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, failure.toString()).error());
    } finally {
      step.unlock();
    }
    return reply.build();
  }

  /** What a node says that cannot say more now: others must know of its epoch at any time. */
  public static TakeOverReply busy(DataDirectory directory, String why) {
    TakeOverReply.Builder reply =
        TakeOverReply.newBuilder()
            .setNodeId(directory.nodeId())
            .setBusy(true)
            .setError(RequestException.unavailable(why).error());
    directory.formed().ifPresent(group -> reply.setGroup(group.toProto()));
    return reply.build();
  }

  private boolean acquired(TakeOverRequest request) {
    if (!request.hasLook()) {
      if (!step.tryLock()) {
        if (isLater(request)) {
          place.stopCopying(); // of a state for an epoch that is over
        }
        step.lock();
      }
      return true;
    }
    try {
      return step.tryLock(QUESTION.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Than any that this node has promised itself to. */
  private boolean isLater(TakeOverRequest request) {
    long asked =
        request.hasSeal()
            ? request.getSeal().getBallot().getEpoch()
            : request.getEnter().getEpoch();
    return directory.promised().filter(promised -> promised.epoch() < asked).isPresent();
  }

  @GuardedBy("step")
  private void take(TakeOverRequest request) throws IOException {
    GroupSpec mine = directory.formed().orElseThrow(PromotionAcceptor::noMember);
    if (!mine.groupId().equals(request.getClusterId())) {
      throw noMember();
    }
    switch (request.getStepCase()) {
      case LOOK -> {}
      case SEAL -> seal(request.getSeal());
      case ENTER -> enter(GroupSpec.of(request.getEnter()));
      case STEP_NOT_SET -> throw RequestException.invalid("no step of a take-over is named");
    }
  }

  private static RequestException noMember() {
    return RequestException.of(
        ErrorCode.WRONG_CLUSTER, Outcome.NOT_APPLIED, "this node is no member of that cluster");
  }

  /**
   * The promise is on disk before the log ends, and that before its end is told. A primary takes
   * writes until then.
   */
  @GuardedBy("step")
  private void seal(Seal seal) {
    Ballot ballot = new Ballot(seal.getBallot().getEpoch(), seal.getBallot().getId());
    checkAccepted(ballot);
    waitsSince = System.nanoTime();
    try {
      directory.promise(ballot);
    } catch (UncheckedIOException e) {
      LOG.error("a step of a take-over failed: {}", TakeOverRequest.StepCase.SEAL, e);
      throw RequestException.refused(
          "%s cannot write its promise (%s): mend its disk, or stop it and ask again"
              .formatted(name, e.getCause()));
    }
    try {
      if (!seal.getSuccessor().isEmpty()) {
        place.yieldTo(seal.getSuccessor(), LAST_WRITES);
      }
    } finally {
      place.seal();
    }
    waitsSince = System.nanoTime();
    LOG.info("{} is sealed for epoch {}", name, ballot.epoch());
  }

  private void checkAccepted(Ballot ballot) {
    Ballot promised = directory.promised().orElseThrow();
    if (!promised.accepts(ballot)) {
      throw RequestException.unavailable(
          "%s has promised itself to epoch %d already".formatted(name, promised.epoch()));
    }
  }

  /** The node goes on in this epoch, as its founder or as a replica. */
  @GuardedBy("step")
  private void enter(GroupSpec described) throws IOException {
    GroupSpec next = described.withFirstVoters();
    if (next.peer(directory.nodeId()).isEmpty()) {
      throw RequestException.unavailable( // only the leader knows whether it was removed
          "epoch %d does not list %s".formatted(next.epoch(), name));
    }
    GroupSpec mine = directory.formed().orElseThrow();
    checkAccepted(Ballot.of(next));
    if (!mine.epochId().equals(next.epochId())) {
      if (isConflict(mine, next)) {
        throw RequestException.refused(conflict(mine, next));
      }
      place.seal(); // whoever could be spared was not asked before
      boolean restored = Objects.requireNonNull(next.lineage()).restored();
      if (!restored) {
        checkBegins(next);
      }
      if (restored || !place.canGoOn(next)) {
        place.leave();
      }
      directory.succeed(next);
      waitsSince = System.nanoTime();
      LOG.info("{} goes on in epoch {}", name, next.epoch());
    }
    place.enter(next);
  }

  /** On the founder's log, which must end where it was said to. */
  @GuardedBy("step")
  private void checkBegins(GroupSpec next) throws IOException {
    EpochHistory lineage = Objects.requireNonNull(next.lineage());
    if (lineage.founding().primary().equals(directory.nodeId())
        && !place
            .standing()
            .orElseThrow(PromotionAcceptor::noMember)
            .end()
            .equals(lineage.begins())) {
      directory.promise(Ballot.of(next)); // else it would stay sealed for ever
      throw RequestException.unavailable(
          "the log of %s does not end where epoch %d begins".formatted(name, next.epoch()));
    }
  }

  @GuardedBy("step")
  private boolean isConflict(GroupSpec mine, GroupSpec next) throws IOException {
    EpochHistory lineage = next.lineage();
    return lineage == null
        || lineage.split(mine).isEmpty()
        || lineage.isConflict(
            mine, place.standing().orElseThrow(PromotionAcceptor::noMember).end());
  }

  private String conflict(GroupSpec mine, GroupSpec next) {
    return "%s is in epoch %d (%s), which epoch %d (%s) does not go on from: two histories exist. %s"
        .formatted(
            name,
            mine.epoch(),
            mine.epochId(),
            next.epoch(),
            next.epochId(),
            DivergenceCheck.CHOOSE);
  }

  /** How long this node has been waiting for an epoch to begin; zero = it is not. */
  Duration waits() {
    return isSealed() || !place.hasLeader()
        ? Duration.ofNanos(System.nanoTime() - waitsSince)
        : Duration.ZERO;
  }

  private boolean isSealed() {
    GroupSpec mine = directory.formed().orElse(null);
    return mine != null && !directory.promised().filter(Ballot.of(mine)::equals).isPresent();
  }

  /**
   * Opens the node's group, unless it is open or the node has promised itself to a later one. After
   * a failure it can be called again.
   */
  public void open() throws IOException {
    step.lock();
    try {
      if (!isSealed()) {
        place.enter(directory.formed().orElseThrow());
      }
    } finally {
      step.unlock();
    }
  }

  /** Closes the node's group and opens it anew, on whatever is on its disk then. */
  public void reopen() throws IOException {
    step.lock();
    try {
      place.leave();
    } finally {
      step.unlock();
    }
    open();
  }

  @GuardedBy("step")
  private void describe(TakeOverReply.Builder reply) throws IOException {
    Ballot promised = directory.promised().orElseThrow();
    PromotionParticipant.Standing standing =
        place.standing().orElseThrow(PromotionAcceptor::noMember);
    TermIndex end = standing.end();
    TermIndex applied = standing.applied();
    reply
        .setSealed(isSealed())
        .setPromoting(!promoting.isPast())
        .setGroup(standing.group().toProto())
        .setLastTerm(end.term())
        .setLastIndex(Math.max(0, end.index()))
        .setHeldTerm(applied.term())
        .setHeldIndex(Math.max(0, applied.index()))
        .setServes(standing.serves())
        .setUnfit(standing.unfit())
        .addAllWitnesses(standing.witnesses())
        .setUsableEntryVersion(standing.entryVersion())
        .getPromisedBuilder()
        .setEpoch(promised.epoch())
        .setId(promised.id());
    directory
        .folder(standing.group().groupId())
        .restoredEnd()
        .ifPresent(copied -> reply.setCopiedTerm(copied.term()).setCopiedIndex(copied.index()));
    VoteFloor.read(directory.folder(standing.group().groupId()).log())
        .filter(floor -> floor.isAbove(end, standing.group()))
        .map(floor -> floor.requiredIn(standing.group()))
        .ifPresent(floor -> reply.setFloorTerm(floor.term()).setFloorIndex(floor.index()));
    standing.inDoubt().forEach(set -> reply.addInDoubt(ClusterCodec.encode(set)));
  }
}
