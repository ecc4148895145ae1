package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.MembershipChanger;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership from this node to another voter. A transfer prepares the target, announces
 * the reason to all members, performs the Raft leadership transfer, and blocks until the new leader
 * is serving.
 */
public final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  /**
   * The maximum duration of one transfer attempt. The leader holds all writes during a transfer, so
   * a target that has just frozen must not be able to block writes until the caller's deadline.
   */
  private static final Duration MAX_TRANSFER_TIME = Duration.ofSeconds(2);

  private final Replicator replicator;
  private final LeadershipTransferTargets targets;
  private final Preparation preparation;
  private final StepDownAnnouncer intentPublisher;

  /** See {@link TransferPreparation#prepare}. */
  public interface Preparation {
    void prepare(PeerAddress target, List<PeerAddress> others, Deadline deadline);
  }

  public LeadershipTransfer(
      Replicator replicator,
      LeadershipTransferTargets targets,
      Preparation preparation,
      StepDownAnnouncer intentPublisher) {
    this.preparation = preparation;
    this.replicator = replicator;
    this.targets = targets;
    this.intentPublisher = intentPublisher;
  }

  /**
   * Tries to transfer leadership because this node is unfit to lead. Failures are logged instead of
   * thrown.
   *
   * @return true if this node is not the leader when the method returns
   */
  public boolean tryStepDown(String trigger, Duration timeout) {
    if (!replicator.leadership().isLeader()) {
      return true;
    }
    try {
      LeaderChange change = stepDown(trigger, "", Deadline.after(timeout));
      LOG.info(
          "leadership transferred to {} in {} ms ({})",
          change.getLeader(),
          change.getDurationMs(),
          trigger);
      return true;
    } catch (RequestException e) {
      LOG.warn("leadership transfer failed ({}): {}", trigger, e.error().getMessage());
      return !replicator.leadership().isLeader();
    }
  }

  /**
   * Transfers leadership to the best eligible voter, trying the next one if a transfer fails.
   *
   * @throws RequestException {@code REFUSED} if no voter could become the leader, {@code TIMEOUT},
   *     or {@code NOT_LEADER}
   */
  public LeaderChange stepDown(String trigger, String requestedBy, Deadline deadline) {
    awaitMembershipChange(trigger, replicator::commitIndex, deadline);
    MembershipChanger.requireLeader(replicator);
    LeadershipTransferTargets.Candidates choice = targets.rank();
    if (choice.eligible().isEmpty()) {
      throw RequestException.refused(
          "no voter is eligible to become the leader: "
              + reasons(choice.rejectionReasons())
              + promotionAdvice());
    }
    RequestException failure =
        RequestException.refused("no voter accepted the leadership transfer");
    // Once this node has stopped, the other voters must form the majority and serve its clients.
    List<PeerAddress> others =
        new ArrayList<>(trigger.equals("stop") ? targets.responsiveVoters() : List.of());
    for (PeerAddress target : choice.eligible()) {
      others.remove(target);
      try {
        return transferTo(target, others, trigger, requestedBy, deadline);
      } catch (RequestException e) {
        // An attempt with an unknown outcome may still take effect, whatever the later ones do.
        if (failure.error().getOutcome() != Outcome.UNKNOWN) {
          failure = e;
        }
        if (deadline.isPast() || !replicator.leadership().ready()) {
          break;
        }
      }
    }
    throw failure;
  }

  /**
   * Waits until {@code index} reaches the entry with the current configuration. The status lists a
   * new voter or leader before that entry is replicated, and no voter is eligible without it.
   */
  private void awaitMembershipChange(String trigger, LongSupplier index, Deadline deadline) {
    if (StepDownAnnouncements.PLANNED.contains(trigger)) {
      BlockingWaits.until(
          () ->
              !replicator.leadership().ready()
                  || (replicator.membership().previousVoters().isEmpty()
                      && index.getAsLong() >= replicator.configurationIndex()),
          deadline.atMost(MAX_TRANSFER_TIME));
    }
  }

  private String promotionAdvice() {
    return replicator.commitPolicy().hasPrimary()
        ? "; to make a replica the primary, use `quorate leader step-down`"
        : "";
  }

  private static String reasons(List<String> obstacles) {
    return obstacles.isEmpty() ? "there is no other voter" : String.join("; ", obstacles);
  }

  /**
   * Transfers leadership to the given voter.
   *
   * @throws RequestException {@code REFUSED} with the reason if the target is not eligible or this
   *     node is elected again, {@code TIMEOUT}, or {@code NOT_LEADER}
   */
  public LeaderChange transferTo(
      PeerAddress target, String trigger, String requestedBy, Deadline deadline) {
    awaitMembershipChange(
        trigger,
        () ->
            targets.responsiveVoters().contains(target)
                ? Math.min(replicator.commitIndex(), replicator.matchIndex(target.id()))
                : replicator.commitIndex(),
        deadline);
    requireEligible(target);
    return transferTo(target, List.of(), trigger, requestedBy, deadline);
  }

  private LeaderChange transferTo(
      PeerAddress target,
      List<PeerAddress> others,
      String trigger,
      String requestedBy,
      Deadline deadline) {
    // A leader that is unfit to serve must not wait for its successor.
    if (StepDownAnnouncements.PLANNED.contains(trigger)) {
      preparation.prepare(target, others, deadline);
    }
    // The preparation, or an attempt with another target, may have taken seconds.
    requireEligible(target);
    long start = System.nanoTime();
    Leadership before = replicator.leadership();
    Membership membership = replicator.membership();
    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(before.term())
            .setTrigger(trigger)
            .setRequestedBy(requestedBy)
            .setTarget(target.id())
            .build();
    intentPublisher.announce(intent);
    String action = "transferring leadership to " + target.name();
    Duration remaining = deadline.remaining();
    Duration timeout = remaining.compareTo(MAX_TRANSFER_TIME) < 0 ? remaining : MAX_TRANSFER_TIME;
    try {
      BlockingWaits.result(
          replicator.transferLeadership(target.id(), timeout), deadline, Outcome.UNKNOWN, action);
    } catch (RequestException e) {
      // If a voter other than the target won the election, continue and report the actual winner.
      if (replicator.leadership().term() == before.term()
          || !e.error().getCode().equals(ErrorCode.TIMEOUT)) {
        withdraw(intent);
        throw e;
      }
    }
    // The new leader may be stopping too, which must not hold up a shutdown.
    Deadline confirmBy = trigger.equals("stop") ? deadline.atMost(MAX_TRANSFER_TIME) : deadline;
    // Wait until a leader is ready, if time allows, so that the caller's next request succeeds.
    // The first winner may fail before that.
    BlockingWaits.until(() -> hasReadyLeaderAfter(before.term()), confirmBy);
    Leadership after = replicator.leadership();
    if (after.term() <= before.term() || after.leader().isEmpty()) {
      throw RequestException.timeout(
          Outcome.UNKNOWN, action + ": this node stepped down, but no new leader is known yet");
    }
    if (after.isLeader()) {
      throw RequestException.refused(
          "%1$s did not take over, and the leader was elected again; check the log of %1$s, or choose another node"
              .formatted(target.name()));
    }
    return LeaderChange.newBuilder()
        .setLeader(membership.nameOf(after.leader()))
        .setPrevious(membership.nameOf(replicator.self()))
        .setTerm(after.term())
        .setDurationMs(Duration.ofNanos(System.nanoTime() - start).toMillis())
        .build();
  }

  private void requireEligible(PeerAddress target) {
    MembershipChanger.requireLeader(replicator);
    targets
        .ineligibilityReason(target)
        .ifPresent(obstacle -> {
          throw RequestException.refused(obstacle + promotionAdvice());
        });
  }

  /**
   * Withdraws the announcement of a leadership transfer that has failed, if this node is still the
   * leader in the same term. Otherwise a later leader change would be attributed to that transfer.
   */
  private void withdraw(LeadershipIntent intent) {
    Leadership now = replicator.leadership();
    if (now.isLeader() && now.term() == intent.getTerm()) {
      intentPublisher.announce(intent.toBuilder().setTrigger("").build());
    }
  }

  private boolean hasReadyLeaderAfter(long term) {
    Leadership now = replicator.leadership();
    return now.term() > term
        && !now.leader().isEmpty()
        && (now.isLeader() ? now.ready() : targets.isServing(now.leader()));
  }
}
