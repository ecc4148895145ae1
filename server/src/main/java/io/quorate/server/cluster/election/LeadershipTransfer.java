package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.Reconfiguration;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives this node's leadership to another voter: announce, transfer, wait until that one serves.
 * Blocks.
 */
public final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  /**
   * The leader takes no writes while the target is asked to take over. A target that has just
   * frozen must not stop them until the caller's deadline.
   */
  private static final Duration LONGEST_TRANSFER = Duration.ofSeconds(2);

  private final Replicator replicator;
  private final TransferTargets placement;
  private final IntentPublisher announcer;

  public LeadershipTransfer(
      Replicator replicator, TransferTargets placement, IntentPublisher announcer) {
    this.replicator = replicator;
    this.placement = placement;
    this.announcer = announcer;
  }

  /**
   * Before the node stops or halts: hands over when it leads and another voter can take over; never
   * fails. Returns whether it does not lead now.
   */
  public boolean run(String trigger, Duration limit) {
    if (!replicator.leadership().leads()) {
      return true;
    }
    try {
      LeaderChange change = stepDown(trigger, "", Deadline.after(limit));
      LOG.info(
          "Leadership handed to {} in {} ms ({})", change.getLeader(), change.getTookMs(), trigger);
      return true;
    } catch (RequestException e) {
      LOG.warn("Leadership is not handed over ({}): {}", trigger, e.error().getMessage());
      return !replicator.leadership().leads();
    }
  }

  /**
   * To whichever voter is best placed; if that one does not take it, to the next.
   *
   * @throws RequestException REFUSED when none could take over, TIMEOUT, NOT_LEADER
   */
  public LeaderChange stepDown(String trigger, String by, Deadline deadline) {
    Reconfiguration.requireLeader(replicator);
    TransferTargets.Choice choice = placement.choose();
    if (choice.able().isEmpty()) {
      throw RequestException.refused(
          "no voter could take leadership over: "
              + reasons(choice.obstacles())
              + promotionAdvice());
    }
    RequestException failure = RequestException.refused("no voter took leadership over");
    for (PeerAddress target : choice.able()) {
      try {
        return to(target, trigger, by, deadline);
      } catch (RequestException e) {
        if (deadline.isPast() || !replicator.leadership().ready()) {
          throw e;
        }
        failure = e;
      }
    }
    throw failure;
  }

  private String promotionAdvice() {
    return replicator.hasPrimary()
        ? "; to make a replica the primary, use `quorate replication promote`"
        : "";
  }

  private static String reasons(List<String> obstacles) {
    return obstacles.isEmpty() ? "there is no other voter" : String.join("; ", obstacles);
  }

  /**
   * To this voter.
   *
   * @throws RequestException REFUSED with the obstacle, TIMEOUT, NOT_LEADER
   */
  public LeaderChange to(PeerAddress target, String trigger, String by, Deadline deadline) {
    Reconfiguration.requireLeader(replicator);
    placement
        .obstacle(target)
        .ifPresent(
            obstacle -> {
              throw RequestException.refused(obstacle + promotionAdvice());
            });
    long start = System.nanoTime();
    Leadership before = replicator.leadership();
    Membership membership = replicator.membership();
    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(before.term())
            .setTrigger(trigger)
            .setBy(by)
            .setTarget(target.id())
            .build();
    announcer.announce(intent);
    String what = "handing leadership to " + target.name();
    Duration left = deadline.remaining();
    Duration limit = left.compareTo(LONGEST_TRANSFER) < 0 ? left : LONGEST_TRANSFER;
    try {
      Waits.result(
          replicator.transferLeadership(target.id(), limit), deadline, Outcome.UNKNOWN, what);
    } catch (RequestException e) {
      // Leadership may have gone to somebody else than asked: the caller is told to whom.
      if (replicator.leadership().term() == before.term()
          || !e.error().getCode().equals(ErrorCode.TIMEOUT)) {
        withdraw(intent);
        throw e;
      }
    }
    if (!Waits.until(
        () -> replicator.leadership().term() > before.term() && hasLeader(), deadline)) {
      throw RequestException.timeout(
          Outcome.UNKNOWN, what + ": it gave way, and no new leader is known yet");
    }
    String leader = replicator.leadership().leader();
    // Best effort: the change is done, this only lets the caller find a cluster that serves.
    Waits.until(() -> placement.isServing(leader), deadline);
    return LeaderChange.newBuilder()
        .setLeader(membership.nameOf(leader))
        .setPrevious(membership.nameOf(replicator.self()))
        .setTerm(replicator.leadership().term())
        .setTookMs(Duration.ofNanos(System.nanoTime() - start).toMillis())
        .build();
  }

  /** It leads on: what ends its term later has another cause. */
  private void withdraw(LeadershipIntent intent) {
    Leadership now = replicator.leadership();
    if (now.leads() && now.term() == intent.getTerm()) {
      announcer.announce(intent.toBuilder().setTrigger("").build());
    }
  }

  private boolean hasLeader() {
    return !replicator.leadership().leader().isEmpty();
  }
}
