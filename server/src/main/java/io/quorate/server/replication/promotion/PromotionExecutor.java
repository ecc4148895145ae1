package io.quorate.server.replication.promotion;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.QuorumCalculator.Loss;
import io.quorate.server.replication.promotion.PromotionPlanner.Finish;
import io.quorate.server.replication.promotion.PromotionPlanner.Plan;
import io.quorate.server.replication.promotion.PromotionPlanner.Retry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one promotion: queries the members, seals them (freezes their logs), starts the new
 * epoch, and repeats these steps for as long as the {@link PromotionPlanner} asks for another
 * attempt. An instance is used once, by one thread, and its methods block.
 */
final class PromotionExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(PromotionExecutor.class);

  /**
   * The lag, in log entries, within which the replica to be promoted counts as caught up. The
   * replica can fetch that many entries within milliseconds.
   */
  private static final long CAUGHT_UP_LAG = 100;

  /**
   * How long a promotion waits for the replica that is being promoted to catch up with the
   * primary's log.
   */
  static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The maximum number of attempts per promotion. A retry is needed if a member other than the
   * target has the most up-to-date log, or if a competing coordinator wins the race.
   */
  private static final int MAX_ATTEMPTS = 4;

  private final PromotionRpcClient rpc;
  private final Promotion request;
  private final PromotionPlanner planner;

  /**
   * Whether the promotion may already have frozen some members' logs. From then on, an error must
   * not claim that nothing has changed.
   */
  private boolean begun;

  /**
   * The number of the last epoch that this promotion asked a member to start, or 0 if there is
   * none.
   */
  private long startedEpoch;

  /**
   * The ID of the member to promote if that member failed to freeze its log in the last promotion
   * attempt, or an empty string otherwise.
   */
  private String unsealedTarget = "";

  /**
   * The reason why the member to promote did not freeze its log, phrased to follow the member's
   * name in a message.
   */
  private String unsealedReason = "";

  /**
   * A description of the data loss that the operator accepted, to be appended to the promotion's
   * result message.
   */
  private String lossNote = "";

  /** A note that the promotion lowered the write quorum, to be appended to the result message. */
  private String loweredQuorumNote = "";

  /**
   * Whether this is a planned switchover, in which a leader was accepting writes until the
   * promotion began.
   */
  private boolean planned;

  /**
   * The {@link System#nanoTime} at which the promotion was requested or, in a planned switchover,
   * at which the first member was told to stop accepting entries.
   */
  private long startNanos;

  /**
   * Creates an executor.
   *
   * @param modeChange the mode of the next epoch, or null to keep the current mode
   * @param startNanos the {@link System#nanoTime} of the request
   */
  PromotionExecutor(
      PromotionRpcClient rpc,
      Promotion request,
      @Nullable ReplicationModeChange modeChange,
      long startNanos) {
    this.rpc = rpc;
    this.request = request;
    this.planner = new PromotionPlanner(request, modeChange);
    this.startNanos = startNanos;
  }

  /** Plans the promotion from the members' states and, unless it is a dry run, executes it. */
  PromotionReply run(MemberStates first) {

    // Wait for at most half of the request's timeout, so that a rejection can still reach the
    // caller in time.
    Deadline deadline = Deadline.after(CATCH_UP_TIMEOUT).atMost(request.timeout().dividedBy(2));
    boolean elected = PromotionPlanner.isElected(request, first);
    String target = PromotionPlanner.chooseTarget(first, request, elected);
    MemberStates states = awaitCatchUp(first, target, elected, deadline);
    Plan plan = planner.plan(first, states, target, elected);
    if (request.dryRun()) {
      return PromotionReply.newBuilder()
          .setFrom(plan.formerLeader())
          .setTo(states.name(target))
          .setEpoch(states.group().epoch())
          .setDataLossPossible(!states.loss().isNone())
          .setMessage(planner.describePlan(states, target, elected))
          .build();
    }
    if (states.acceptsWrites(states.leader())) {
      planned = true;
      startNanos = System.nanoTime();
    }
    try {
      startEpoch(states, target, elected);
      return retryUntilDone(plan, states, target, deadline);
    } catch (RequestException e) {
      throw begun
          ? PromotionErrorBuilder.of(
              rpc, plan.requestedPrimary(), startedEpoch, lossNote + loweredQuorumNote, e)
          : e;
    }
  }

  /**
   * Checks whether the first promotion attempt succeeded, and retries the promotion if it did not.
   */
  private PromotionReply retryUntilDone(
      Plan plan, MemberStates before, String firstTarget, Deadline deadline) {
    Retry last = new Retry(firstTarget, "");
    for (int attempts = 1; ; attempts++) {
      MemberStates states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
      boolean elected = PromotionPlanner.isElected(request, states);
      states = awaitCatchUp(states, last.target(), elected, deadline);
      Optional<String> unsealed =
          unsealedTarget.equals(last.target())
              ? Optional.of(states.name(unsealedTarget) + unsealedReason)
              : Optional.empty();
      switch (planner.nextStep(plan, last, states, elected, unsealed)) {
        case Finish finish -> {
          return result(plan, before, states, finish.remark());
        }
        case Retry retry -> last = retry;
      }
      if (attempts >= MAX_ATTEMPTS) {
        throw RequestException.of(
            ErrorCode.UNAVAILABLE,
            Outcome.UNKNOWN,
            "%d attempts have failed%s"
                .formatted(
                    MAX_ATTEMPTS,
                    states.witnesses().contains(states.firstPrimary(last.target()))
                        ? ". " + PromotionCoordinator.WITNESS_ADVICE
                        : ""));
      }
      startEpoch(states, last.target(), elected);
      // Back off for a random time, so that two nodes that are running competing promotions do not
      // keep preempting each other.
      PromotionRpcClient.pause(ThreadLocalRandom.current().nextLong(50, 500));
    }
  }

  /**
   * Waits until the replica to be promoted has caught up or the deadline passes, and returns the
   * members' latest states.
   */
  private MemberStates awaitCatchUp(
      MemberStates initial, String target, boolean elected, Deadline deadline) {
    MemberStates states = initial;
    while (!request.dryRun()
        && !elected
        && (PromotionPlanner.lagOf(states, target) > CAUGHT_UP_LAG
            || PromotionPlanner.lacksEntries(initial, states, target))
        && !deadline.isPast()) {
      // Waiting here causes no downtime, because the old primary is still accepting writes.
      PromotionRpcClient.pause(20);
      states = rpc.queryStates(PromotionRpcClient.BUSY_TIMEOUT);
    }
    return states;
  }

  /**
   * Makes one promotion attempt: freezes the members' logs, starts the new epoch on its first
   * primary, and has the other members enter it. The caller must query the members to learn the
   * outcome.
   */
  private void startEpoch(MemberStates before, String target, boolean elected) {
    Ballot ballot = EpochPlanner.nextBallot(before);
    long epoch = ballot.epoch();
    MemberStates sealed = rpc.seal(before, ballot, target, elected);
    begun = true;
    if (sealed.byId().isEmpty()) {
      return;
    }
    Loss loss = sealed.loss();
    // The data loss was estimated from the members that responded earlier. That estimate is valid
    // only if all of them have now frozen their logs.
    boolean allSealed = sealed.byId().keySet().containsAll(before.byId().keySet());
    if (!loss.isNone() && !(request.acceptLoss() && allSealed)) {
      LOG.info(
          "too few members stopped accepting log entries for the promotion to epoch {}; another"
              + " node may be running a promotion",
          epoch);
      return;
    }
    sealed.checkConflicts();
    sealed.checkHasData();
    sealed = sealed.withoutUnreplicatedTail(target);
    if (sealed.isStuck(target)) {
      // Abandon this promotion attempt. A member has stopped responding since the first query, and
      // continuing without it would lose data.
      return;
    }
    String firstPrimary = sealed.firstPrimary(target);
    GroupSpec next =
        EpochPlanner.fromBestLog(sealed, ballot, firstPrimary, elected, planner.modeChange());
    LOG.info("{} is starting epoch {}", sealed.name(firstPrimary), epoch);
    lossNote = lossNote.isEmpty() && !loss.isNone() ? before.describeLoss() : lossNote;
    loweredQuorumNote =
        loweredQuorumNote.isEmpty()
            ? sealed.describeLoweredQuorum(target, elected)
            : loweredQuorumNote;
    unsealedTarget = sealed.byId().containsKey(target) ? "" : target;
    unsealedReason =
        before.byId().containsKey(target)
            ? " did not stop accepting entries: it rejected the request or timed out; see its"
                + " log"
            : " stopped responding during the promotion";
    startedEpoch = epoch;
    GroupSpec.Member member = next.peer(firstPrimary).orElseThrow();
    if (PromotionRpcClient.awaitReply(rpc.enter(member, next)).isEmpty()) {
      // It is unknown whether the member became the primary. That is safe, because the next attempt
      // uses a higher ballot and supersedes this one.
      return;
    }
    // Tell the other members to follow the new primary, which needs some of them before it can
    // accept writes. A member that misses this request catches up when its EpochWatcher next
    // polls.
    List<CompletableFuture<PromotionStepReply>> following = new ArrayList<>();
    for (GroupSpec.Member other : next.peers()) {
      if (!other.id().equals(firstPrimary)) {
        following.add(rpc.enter(other, next));
      }
    }
    rpc.awaitServing(
        next,
        sealed,
        Deadline.after(PromotionRpcClient.ENTER_TIMEOUT),
        following,
        !next.isElected());
  }

  private PromotionReply result(
      Plan plan, MemberStates before, MemberStates states, String remark) {
    PromotionReply done =
        done(
            PromotionReply.newBuilder().setFrom(plan.formerLeader()),
            states,
            Duration.ofNanos(System.nanoTime() - startNanos),
            planned);
    // The new leader may already be changing the voters with which its epoch started.
    EpochHistory history = states.group().history();
    ReplicaSet initial = history == null ? states.latestInSyncSet() : history.initialSet();
    String voters = planner.describeVoters(before, initial.members());
    return done.toBuilder()
        .setDataLossPossible(!lossNote.isEmpty())
        .setMessage(done.getMessage() + remark + lossNote + loweredQuorumNote + voters)
        .build();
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
}
