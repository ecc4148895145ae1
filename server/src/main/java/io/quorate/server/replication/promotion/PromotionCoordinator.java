package io.quorate.server.replication.promotion;

import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.QueryState;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderSelection;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Quorums.Loss;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the promotion of a member to primary. Any node can act as the coordinator, and it is
 * safe for the coordinator to crash after any of the steps, which the package documentation
 * describes. Thread-safe. A node runs one promotion at a time, and methods block.
 */
public final class PromotionCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionCoordinator.class);

  /**
   * The advice for an operator when no data-bearing member can obtain the entries that only a
   * witness has.
   */
  public static final String WITNESS_ADVICE =
      "If no node with data can still fetch the witness's log, stop the witness and run `quorate"
          + " recover apply --accept-loss`; writes that exist only in its log will be lost";

  /**
   * The lag, in entries, at which the target counts as caught up. It can fetch that many within
   * milliseconds.
   */
  private static final long CAUGHT_UP_LAG = 100;

  /**
   * The maximum lag, in entries, at which a replica may be promoted. Writes are unavailable while
   * the target fetches the missing entries.
   */
  static final long MAX_LAG = 1000;

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a running promotion blocks promotions through other nodes. A promotion that takes
   * longer may be stuck.
   */
  private static final Duration CLAIM_TIMEOUT = CATCH_UP_TIMEOUT.plusSeconds(5);

  /**
   * How long to wait for a node that received a promotion request at the same time to notice this
   * node and back off.
   */
  private static final Duration RIVAL_BACKOFF_TIMEOUT = Duration.ofMillis(500);

  /**
   * The maximum number of attempts. One retry is needed if another member had the most up-to-date
   * log, and one if another coordinator was faster.
   */
  private static final int MAX_ATTEMPTS = 4;

  private final PromotionAcceptor acceptor;
  private final String self;
  private final UnaryOperator<GroupSpec> rejoin;
  private final PromotionRpc rpc;
  private final InPlaceRestoreCoordinator restore;
  private final ReentrantLock promotionLock = new ReentrantLock();
  private final AtomicBoolean requestInProgress = new AtomicBoolean();

  /** Whether this node has left an older epoch on its own and has yet to notify the leader. */
  private volatile boolean rejoined;

  /**
   * Creates the coordinator for this node.
   *
   * @param self this node, whose acceptor is called directly rather than over the network
   * @param rejoin a function that asks the leader of an epoch that does not list this node to admit
   *     it, and returns the resulting group or throws a {@code RequestException}
   */
  public PromotionCoordinator(
      PromotionAcceptor acceptor,
      PeerAddress self,
      PromotionTransport transport,
      UnaryOperator<GroupSpec> rejoin) {
    this.acceptor = acceptor;
    this.self = self.id();
    this.rejoin = rejoin;
    this.rpc = new PromotionRpc(acceptor, self, transport);
    this.restore = new InPlaceRestoreCoordinator(rpc, this::attempt);
  }

  /**
   * Promotes the node named in the request, or restores all members from a backup. If the request
   * asks only for a plan, returns the expected data loss and changes nothing.
   *
   * @throws RequestException if the promotion fails. Nothing has changed unless the outcome is
   *     {@code UNKNOWN} or the code is {@code ABANDONED}, which means that a member other than the
   *     requested one is now the primary
   */
  public PromotionReply promote(PromotionRequest request) {
    if (request.getDryRun()) {
      PromotionReply plan = run(request);
      return request.getRecovery()
          ? plan.toBuilder().setUncommitted(rpc.uncommittedWrites()).build()
          : plan;
    }
    if (!requestInProgress.compareAndSet(false, true)) {
      throw promotionInProgress(
          acceptor.group().peer(self).map(GroupSpec.Member::name).orElse(self));
    }
    acceptor.announcePromotion(CLAIM_TIMEOUT);
    try {
      return runExclusively(
          PromotionRpc.BUSY_TIMEOUT, () -> run(request)); // an automatic attempt is usually short
    } finally {
      acceptor.announcePromotion(Duration.ZERO);
      requestInProgress.set(false);
    }
  }

  /**
   * Restarts a stalled promotion on behalf of a member that has waited too long. The new ballot
   * preempts any other coordinator.
   */
  void resume(String leader) {
    runExclusively(
        Duration.ZERO, () -> attempt(PromotionRequest.newBuilder().setNode(leader).build()));
  }

  private PromotionReply runExclusively(Duration limit, Supplier<PromotionReply> action) {
    Deadline deadline = Deadline.after(limit);
    while (!promotionLock.tryLock()) {
      if (deadline.isPast()) {
        throw RequestException.refused("this node is already coordinating a promotion");
      }
      PromotionRpc.pause(5);
    }
    try {
      return action.get();
    } finally {
      promotionLock.unlock();
    }
  }

  private PromotionReply run(PromotionRequest request) {
    Progress progress = new Progress();
    rpc.redial();
    MemberStates states = queryUnlessContended(request);
    if (!request.getMode().isEmpty()) {
      return ModeChange.run(
          request,
          states,
          (promotion, change) -> {
            progress.modeChange = change;
            return attempt(promotion, states, progress);
          });
    }
    return request.getBackupIndex() > 0 ? restore.run(request) : attempt(request, states, progress);
  }

  /**
   * Returns whether a needed replica has not responded: either the requested target, or any replica
   * if the promotion would otherwise risk data loss.
   */
  private static boolean lacksReplica(MemberStates states, PromotionRequest request) {
    return (states.loss().isNone()
            ? findMembers(states, request.getNode())
            : states.group().peers())
        .stream()
            .map(GroupSpec.Member::id)
            .anyMatch(id -> !states.byId().containsKey(id) && !id.equals(states.leader()));
  }

  private static List<GroupSpec.Member> findMembers(MemberStates states, String node) {
    return states.group().peers().stream()
        .filter(
            peer -> peer.id().equals(node) || peer.name().equals(node) || peer.grpc().equals(node))
        .toList();
  }

  /**
   * Queries the members and throws if another node is coordinating a promotion. Each coordinator
   * announces itself before it queries, so of two concurrent coordinators at least one sees the
   * other. If both do, the one with the higher id backs off. Safety depends only on the ballots,
   * not on this check.
   */
  private MemberStates queryUnlessContended(PromotionRequest request) {
    boolean isPlan = request.getDryRun();
    MemberStates states = rpc.queryStates(PromotionRpc.BUSY_TIMEOUT);
    states = lacksReplica(states, request) ? rpc.queryStatesWithLongTimeout() : states;
    Deadline deadline = Deadline.after(RIVAL_BACKOFF_TIMEOUT);
    long epoch = states.group().epoch();
    while (true) {
      String rival =
          states.byId().values().stream()
              .filter(PromotionStepReply::getPromoting)
              .map(PromotionStepReply::getNodeId)
              .filter(id -> isPlan || !id.equals(self))
              .min(Comparator.naturalOrder())
              .orElse(null);
      if (rival == null) {
        return states;
      }
      if (isPlan || rival.compareTo(self) < 0 || states.isAnySealed() || deadline.isPast()) {
        throw promotionInProgress(states.name(rival));
      }
      PromotionRpc.pause(20);
      states = rpc.queryStates(PromotionRpc.BUSY_TIMEOUT);
      if (states.group().epoch() != epoch) {
        throw promotionInProgress(states.name(rival));
      }
    }
  }

  private static RequestException promotionInProgress(String coordinator) {
    return RequestException.refused(
        "another promotion is in progress, coordinated by %s; check `quorate status` when it has finished"
            .formatted(coordinator));
  }

  /** The progress of one promotion across all of its attempts. */
  private static final class Progress {
    /**
     * Whether members may have been sealed. From then on, an error must not claim that nothing has
     * changed.
     */
    boolean begun;

    /** The name of the requested primary, or an empty string if the members will elect a leader. */
    String requestedPrimary = "";

    /** The last epoch that a member was asked to start, or 0 if there is none. */
    long startedEpoch;

    /**
     * The target's id if the last epoch was started without sealing the target; otherwise an empty
     * string.
     */
    String unsealedTarget = "";

    /**
     * The reason why the target was not sealed, phrased to follow the target's name in a message.
     */
    String unsealedReason = "";

    /** The description of the accepted data loss, to be appended to the result message. */
    String lossNote = "";

    /** The description of a lowered write quorum, to be appended to the result message. */
    String loweredQuorumNote = "";

    /** The mode of the next epoch, or null to keep the current mode. */
    @Nullable ModeChange modeChange;

    /**
     * Whether this is a planned switchover, in which a leader was accepting writes until the
     * promotion began.
     */
    boolean planned;

    /**
     * The {@link System#nanoTime} of the request or, in a planned switchover, of the first seal.
     */
    long startNanos = System.nanoTime();

    PromotionReply done(PromotionReply.Builder reply, MemberStates states, String remark) {
      PromotionReply done =
          PromotionCoordinator.done(
              reply, states, Duration.ofNanos(System.nanoTime() - startNanos), planned);
      return done.toBuilder()
          .setMessage(done.getMessage() + remark + lossNote + loweredQuorumNote)
          .build();
    }
  }

  private PromotionReply attempt(PromotionRequest request) {
    return attempt(request, rpc.queryStates(PromotionRpc.BUSY_TIMEOUT), new Progress());
  }

  private PromotionReply attempt(PromotionRequest request, MemberStates first, Progress progress) {
    try {
      return attemptWithRetries(request, first, progress);
    } catch (RequestException e) {
      throw progress.begun
          ? PromotionFailure.of(
              rpc,
              progress.requestedPrimary,
              progress.startedEpoch,
              progress.lossNote + progress.loweredQuorumNote,
              e)
          : e;
    }
  }

  private PromotionReply attemptWithRetries(
      PromotionRequest request, MemberStates first, Progress progress) {
    String formerLeader = "";
    String target = "";
    String lastRejection = "";
    Set<String> initialResponders = Set.of();
    Deadline deadline = Deadline.after(CATCH_UP_TIMEOUT);
    if (request.getTimeoutMs() > 0) { // leave time for a rejection to reach the caller
      deadline = deadline.orEarlier(Deadline.after(Duration.ofMillis(request.getTimeoutMs() / 2)));
    }
    for (int attempt = 1; ; attempt++) {
      MemberStates states = attempt == 1 ? first : rpc.queryStates(PromotionRpc.BUSY_TIMEOUT);
      if (attempt == 1 && request.getRecovery() && !states.latestInSyncSet().elected()) {
        throw RequestException.refused(
            "recovery applies only to clusters that elect their leader, but this cluster has a fixed primary, %s; use `quorate replication promote` instead"
                .formatted(states.name(states.leader())));
      }
      boolean elected = isElected(request, states);
      target = attempt == 1 ? chooseTarget(states, request, elected) : target;
      initialResponders = attempt == 1 ? Set.copyOf(states.byId().keySet()) : initialResponders;
      while (!request.getDryRun()
          && !elected
          && lagOf(states, target) > CAUGHT_UP_LAG
          && !deadline.isPast()) {
        PromotionRpc.pause(20); // writes continue meanwhile
        states = rpc.queryStates(PromotionRpc.BUSY_TIMEOUT);
      }
      if (attempt == 1 && !states.byId().keySet().containsAll(initialResponders)) {
        throw RequestException.refused(
            "a member stopped responding while %s was catching up; try again"
                .formatted(states.name(target)));
      }
      if (!elected && !states.witnesses().isEmpty()) {
        throw RequestException.refused(
            "%s is a witness and stores no data, so it cannot be a replica; remove it first with `quorate node remove`"
                .formatted(states.names(states.witnesses())));
      }
      states.checkHasData();
      Loss loss = states.loss();
      states.checkConflicts();
      formerLeader = attempt == 1 ? states.name(states.leader()) : formerLeader;
      progress.requestedPrimary =
          attempt == 1 && !elected ? states.name(target) : progress.requestedPrimary;
      PromotionReply.Builder reply =
          PromotionReply.newBuilder().setFrom(formerLeader).setTo(states.name(target));
      if (isDone(states, target, elected)
          && (progress.modeChange == null || progress.modeChange.isRecordedIn(states))) {
        if (attempt > 1) {
          if (!elected
              && !states.name(target).equals(progress.requestedPrimary)
              && !isAcceptableLeader(request, states, formerLeader)) {
            throw RequestException.unavailable(lastRejection);
          }
          return progress.done(reply, states, "");
        }
        // A member that was left sealed can return to service only in a new epoch.
        if (!states.isAnySealed()) {
          throw RequestException.refused(
              elected
                  ? "this cluster elects its leader and already has one; use `quorate leader"
                      + " transfer` to change it"
                  : states.name(target) + " is already the primary");
        }
      }
      if (attempt == 1 && states.isStuck(target)) {
        throw RequestException.refused(
            "a membership change is in progress and only %s has the newest log, so the other members must elect a leader first. %s"
                .formatted(states.name(states.firstPrimary(target)), WITNESS_ADVICE));
      }
      Optional<String> rejectionReason =
          elected ? Optional.empty() : rejectionReason(states, target, request.getDryRun());
      if (rejectionReason.isEmpty() && !elected && progress.unsealedTarget.equals(target)) {
        rejectionReason = Optional.of(states.name(target) + progress.unsealedReason);
      }
      if (rejectionReason.isPresent()) {
        if (attempt == 1) {
          throw RequestException.refused(rejectionReason.get());
        }
        lastRejection = rejectionReason.get();
        if (states.acceptsWrites(states.leader())) { // this leader had the most up-to-date log
          if (!isAcceptableLeader(request, states, formerLeader)) {
            throw RequestException.unavailable(lastRejection);
          }
          return progress.done(reply, states, ". " + lastRejection);
        }
        target = states.firstPrimary(""); // any primary is better than none
      }
      if (request.getDryRun()) {
        return reply
            .setEpoch(states.group().epoch())
            .setMessage(states.describePlan(target, elected))
            .build();
      }
      // The operator accepted only the loss that was computed from the first query.
      if (!loss.isNone()
          && !(request.getAcceptLoss() && states.byId().keySet().containsAll(initialResponders))) {
        throw RequestException.refused(
            attempt == 1
                ? states.describePlan(target, elected)
                    + ". To accept the loss, repeat with --accept-loss (accept_loss)"
                : "too few members are reachable to continue without data loss");
      }
      if (attempt > MAX_ATTEMPTS) {
        throw RequestException.of(
            ErrorCode.UNAVAILABLE,
            Outcome.UNKNOWN,
            "%d attempts have failed%s"
                .formatted(
                    MAX_ATTEMPTS,
                    states.witnesses().contains(states.firstPrimary(target))
                        ? ". " + WITNESS_ADVICE
                        : ""));
      }
      if (attempt == 1 && states.acceptsWrites(states.leader())) {
        progress.planned = true;
        progress.startNanos = System.nanoTime();
      }
      startEpoch(states, target, elected, request.getAcceptLoss(), progress);
      if (attempt > 1) { // random backoff, so that two coordinators do not livelock
        PromotionRpc.pause(ThreadLocalRandom.current().nextLong(50, 500));
      }
    }
  }

  /**
   * Returns whether the current leader is an acceptable result of a request that named no target.
   */
  private static boolean isAcceptableLeader(
      PromotionRequest request, MemberStates states, String formerLeader) {
    return request.getNode().isEmpty()
        && !states.latestInSyncSet().elected()
        && (request.getLeaderSelection() == LeaderSelection.APPOINTED
            || !states.name(states.leader()).equals(formerLeader));
  }

  /**
   * Returns why the target cannot be promoted, if there is a reason. A plan ignores replication
   * lag, because the target usually catches up before the actual promotion.
   */
  private static Optional<String> rejectionReason(
      MemberStates states, String target, boolean isPlan) {
    return unfitReason(states, target)
        .or(() -> isPlan ? Optional.empty() : lagReason(states, target));
  }

  /** Returns why the target cannot accept writes, if it cannot and another member can. */
  private static Optional<String> unfitReason(MemberStates states, String target) {
    return Optional.ofNullable(states.byId().get(target))
        .filter(successor -> !successor.getIneligibleReason().isEmpty())
        .filter(successor -> !target.equals(states.leader())) // may be the only option left
        .filter(
            successor ->
                states.byId().values().stream()
                    .anyMatch(other -> other.getIneligibleReason().isEmpty()))
        .map(
            successor ->
                "%s cannot be the primary: %s"
                    .formatted(successor.getName(), successor.getIneligibleReason()));
  }

  /**
   * Returns why replacing a running primary with the target would interrupt writes for too long, if
   * it would.
   */
  private static Optional<String> lagReason(MemberStates states, String target) {
    if (states.acceptsWrites(states.leader()) && !states.byId().containsKey(target)) {
      return Optional.of(states.name(target) + " is no longer responding");
    }
    long missing = lagOf(states, target);
    return missing <= MAX_LAG
        ? Optional.empty()
        : Optional.of(
            "%s is %,d entries behind %s; promote it after it has caught up (see `quorate replication status`), or choose another node"
                .formatted(states.name(target), missing, states.best().getName()));
  }

  /**
   * Returns how many entries the target is behind the running primary, or 0 if no primary is
   * running or the target did not respond.
   */
  private static long lagOf(MemberStates states, String target) {
    PromotionStepReply successor = states.byId().get(target);
    return successor == null || !states.acceptsWrites(states.leader())
        ? 0
        : states.best().getLastIndex() - successor.getLastIndex();
  }

  /** Returns whether the members will elect their leader after this promotion. */
  private static boolean isElected(PromotionRequest request, MemberStates states) {
    return switch (request.getLeaderSelection()) {
      case ELECTED -> true;
      case APPOINTED -> false;
      case SAME, UNRECOGNIZED -> states.latestInSyncSet().elected();
    };
  }

  private static boolean isDone(MemberStates states, String target, boolean elected) {
    return states.latestInSyncSet().elected() == elected
        && (elected
            ? !states.leader().isEmpty()
            : states.leader().equals(target) && states.acceptsWrites(target));
  }

  static PromotionReply done(
      PromotionReply.Builder reply, MemberStates states, Duration unavailable, boolean planned) {
    return reply
        .setDone(true)
        .setTo(states.name(states.leader()))
        .setEpoch(states.group().epoch())
        .setUnavailableMs(unavailable.toMillis())
        .setMessage(
            "%s %s, in epoch %d. %s"
                .formatted(
                    states.name(states.leader()),
                    states.latestInSyncSet().elected()
                        ? "is now the elected leader"
                        : "is now the primary",
                    states.group().epoch(),
                    planned
                        ? "Writes were unavailable for at most %d ms"
                            .formatted(unavailable.toMillis())
                        : "The promotion took %d ms, not counting the write outage before the request"
                            .formatted(unavailable.toMillis())))
        .build();
  }

  /**
   * Enters the cluster's latest epoch if this node is in an earlier one.
   *
   * @return whether this node was in an earlier epoch
   * @throws RequestException if a member has a diverged history, or if the leader of the latest
   *     epoch does not admit this node
   */
  public boolean followLatest() throws IOException {
    GroupSpec mine = acceptor.lastKnownGroup();
    Collection<PromotionStepReply> replies =
        rpc.queryOthers(mine, QueryState.newBuilder().setBrief(true).setRejoined(rejoined).build());
    if (replies.stream().anyMatch(reply -> isVoter(mine, reply.getNodeId()))) {
      rejoined = false;
    }
    List<GroupSpec> others =
        replies.stream()
            .map(reply -> GroupSpec.of(reply.getGroup()))
            .filter(group -> group.groupId().equals(mine.groupId()))
            .toList();
    if (others.stream().anyMatch(other -> DivergenceCheck.haveDiverged(mine, other))) {
      QueryState fullQuery = QueryState.getDefaultInstance();
      DivergenceCheck.check(
          acceptor.handle(rpc.request(fullQuery)), rpc.queryOthers(mine, fullQuery));
    }
    Optional<GroupSpec> latest =
        others.stream()
            .filter(group -> group.epoch() > mine.epoch() && acceptor.accepts(group))
            .max(Comparator.comparingLong(GroupSpec::epoch))
            .map(group -> group.peer(self).isPresent() ? group : rejoin.apply(group));
    if (latest.isPresent()) {
      PromotionStepReply reply = acceptor.handle(rpc.request(latest.get()));
      rejoined = acceptor.group().epoch() > mine.epoch();
      if (reply.hasError()) {
        throw new RequestException(reply.getError());
      }
    }
    return latest.isPresent();
  }

  private static boolean isVoter(GroupSpec group, String member) {
    return group.peer(member).filter(GroupSpec.Member::voter).isPresent();
  }

  /** Returns the id of the most recent leader if it responds, or an empty string otherwise. */
  String reachableLeader() {
    MemberStates states = rpc.queryStates(PromotionRpc.ENTER_TIMEOUT);
    return states.byId().containsKey(states.leader()) ? states.leader() : "";
  }

  private static String chooseTarget(
      MemberStates states, PromotionRequest request, boolean elected) {
    String node = request.getNode();
    if (node.isEmpty()) {
      String leader = states.leader();
      if (elected || states.latestInSyncSet().elected()) { // keep the current leader
        return states.byId().containsKey(leader) ? leader : states.best().getNodeId();
      }
      return states.byId().values().stream()
          .filter(reply -> !reply.getNodeId().equals(leader))
          .max(
              Comparator.comparing(
                      (PromotionStepReply reply) -> reply.getIneligibleReason().isEmpty())
                  .thenComparing(MemberStates::end))
          .orElseThrow(
              () ->
                  RequestException.refused(
                      "no replica is reachable" + PromotionFailure.recoveryAdvice(states)))
          .getNodeId();
    }
    List<GroupSpec.Member> named = findMembers(states, node);
    if (named.size() != 1) {
      throw RequestException.invalid(
          (named.isEmpty() ? "no member is named " + node : "several members are named " + node)
              + "; the members are "
              + states.names(states.group().peers().stream().map(GroupSpec.Member::id).toList()));
    }
    String id = named.getFirst().id();
    if (!states.byId().containsKey(id)) {
      throw RequestException.refused(
          node
              + " is unreachable; start it, or choose another replica"
              + PromotionFailure.recoveryAdvice(states));
    }
    return id;
  }

  /**
   * Makes one attempt: seals the members, starts the new epoch on its first primary, and has the
   * other members enter it. The caller must query the members to learn the outcome.
   */
  private void startEpoch(
      MemberStates before, String target, boolean elected, boolean acceptLoss, Progress progress) {
    Ballot ballot = EpochPlanner.nextBallot(before);
    long epoch = ballot.epoch();
    MemberStates sealed = rpc.seal(before, ballot, target, elected);
    progress.begun = true;
    if (sealed.byId().isEmpty()) {
      return;
    }
    Loss loss = sealed.loss();
    // If fewer members were sealed than responded earlier, the loss estimate is no longer valid.
    boolean allSealed = sealed.byId().keySet().containsAll(before.byId().keySet());
    if (!loss.isNone() && !(acceptLoss && allSealed)) {
      LOG.info(
          "too few members could be sealed for epoch {}: another node may be running a promotion",
          epoch);
      return;
    }
    sealed.checkConflicts();
    sealed.checkHasData();
    if (sealed.isStuck(target)) {
      return; // a member stopped responding after the first query
    }
    String firstPrimary = sealed.firstPrimary(target);
    // If an election is not safe yet, start with a fixed primary; the next attempt switches to
    // elections.
    boolean startsWithElection =
        elected && (sealed.canStartWithElection(firstPrimary) || !loss.isNone());
    boolean upgraded = progress.modeChange != null || before.notUpgraded().isEmpty();
    GroupSpec next =
        EpochPlanner.fromBestLog(
            sealed, ballot, firstPrimary, startsWithElection, progress.modeChange, upgraded);
    LOG.info("{} is starting epoch {}", sealed.name(firstPrimary), epoch);
    progress.lossNote =
        progress.lossNote.isEmpty() && !loss.isNone() ? before.describeLoss() : progress.lossNote;
    progress.loweredQuorumNote =
        progress.loweredQuorumNote.isEmpty()
            ? before.describeLoweredQuorum(firstPrimary, startsWithElection)
            : progress.loweredQuorumNote;
    progress.unsealedTarget = sealed.byId().containsKey(target) ? "" : target;
    progress.unsealedReason =
        before.byId().containsKey(target)
            ? " could not be sealed: it rejected the request or did not respond in time; see its"
                + " log"
            : " stopped responding during the promotion";
    progress.startedEpoch = epoch;
    GroupSpec.Member member = next.peer(firstPrimary).orElseThrow();
    if (PromotionRpc.awaitReply(rpc.enter(member, next)).isEmpty()) {
      return; // the outcome is unknown; the next attempt uses a higher ballot
    }
    // The other members enter the epoch now, or when their EpochWatcher next polls. The first
    // primary needs some of them before it can accept writes.
    List<CompletableFuture<PromotionStepReply>> following = new ArrayList<>();
    for (GroupSpec.Member other : next.peers()) {
      if (!other.id().equals(firstPrimary)) {
        following.add(rpc.enter(other, next));
      }
    }
    rpc.awaitServing(
        next, sealed, Deadline.after(PromotionRpc.ENTER_TIMEOUT), following, !next.isElected());
  }
}
