package io.quorate.server.cluster.membership;

import com.google.common.collect.Sets;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serializes all changes to the Raft configuration, computing each one from the membership in
 * effect when its turn comes. Thread-safe; callers block until their change completes.
 */
public final class MembershipChanger {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipChanger.class);

  private final Replicator replicator;
  private final Runnable precondition;
  private final ReentrantLock lock = new ReentrantLock();

  /**
   * Creates a changer whose changes can be blocked.
   *
   * @param precondition throws a {@link RequestException} while no change may start
   */
  public MembershipChanger(Replicator replicator, Runnable precondition) {
    this.replicator = replicator;
    this.precondition = precondition;
  }

  /** The desired voters and learners after a configuration change. */
  public record Target(List<PeerAddress> voters, List<PeerAddress> learners) {
    public Target {
      voters = List.copyOf(voters);
      learners = List.copyOf(learners);
    }

    /** Returns the current Raft configuration (voters and learners) without the given peers. */
    static Target without(Membership membership, Set<String> excluded) {
      return new Target(
          peers(membership, membership.voters(), excluded),
          peers(membership, membership.learners(), excluded));
    }

    Target plusVoter(PeerAddress peer) {
      return new Target(with(voters, peer), without(learners, peer));
    }

    Target plusLearner(PeerAddress peer) {
      return new Target(without(voters, peer), with(learners, peer));
    }

    /**
     * Returns the configurations that lead to this one. Only one voter may change at a time, so a
     * replacement takes two steps. The old voter is removed first, because it is dead and would
     * otherwise enlarge the quorum.
     */
    private List<Target> stepsFrom(Membership current) {
      Set<String> ids = voters.stream().map(PeerAddress::id).collect(Collectors.toSet());
      Set<String> removed = Sets.difference(current.voters(), ids);
      return removed.isEmpty() || current.voters().containsAll(ids)
          ? List.of(this)
          : List.of(without(current, removed), this);
    }

    private static List<PeerAddress> peers(
        Membership membership, Set<String> ids, Set<String> excluded) {
      return membership.peers().stream()
          .filter(peer -> ids.contains(peer.id()) && !excluded.contains(peer.id()))
          .toList();
    }

    private static List<PeerAddress> with(List<PeerAddress> peers, PeerAddress added) {
      return Stream.concat(without(peers, added).stream(), Stream.of(added)).toList();
    }

    private static List<PeerAddress> without(List<PeerAddress> peers, PeerAddress removed) {
      return peers.stream().filter(peer -> !peer.id().equals(removed.id())).toList();
    }
  }

  /**
   * Changes the configuration to the target that {@code decide} computes from the current
   * membership. Does nothing if {@code decide} returns empty. Exceptions thrown by {@code decide}
   * propagate to the caller. If the replacement of a voter fails, the old voter may already have
   * been removed.
   *
   * @throws RequestException {@code NOT_LEADER}; {@code UNAVAILABLE} while a joint configuration is
   *     in effect; {@code LEADERSHIP_LOST}; or {@code TIMEOUT}, with outcome {@code UNKNOWN} if the
   *     change was already submitted
   */
  public void change(
      String action, Deadline deadline, Function<Membership, Optional<Target>> decide) {
    if (!acquire(deadline)) {
      throw RequestException.timeout(
          Outcome.NOT_APPLIED, action + ": another membership change is still in progress");
    }
    try {
      requireLeader(replicator);
      precondition.run();
      Membership membership = replicator.membership();
      if (!membership.previousVoters().isEmpty()) {
        throw RequestException.unavailable(
            action + ": a membership change started by a previous leader has not completed yet");
      }
      Optional<Target> target = decide.apply(membership);
      if (target.isEmpty()) {
        return;
      }
      for (Target step : target.get().stepsFrom(membership)) {
        LOG.info(
            "{}: voters {}, learners {}", action, names(step.voters()), names(step.learners()));
        BlockingWaits.result(
            replicator.setConfiguration(step.voters(), step.learners()),
            deadline,
            Outcome.UNKNOWN,
            action);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs an action during which no change starts.
   *
   * @throws RequestException {@code REFUSED} if a change is in progress
   */
  public <T> T withoutChanges(Supplier<T> action) {
    if (lock.tryLock()) {
      try {
        // A change can outlast the call that requested it.
        if (replicator.membership().previousVoters().isEmpty()
            && replicator.configurationIndex() <= replicator.commitIndex()) {
          return action.get();
        }
      } finally {
        lock.unlock();
      }
    }
    throw RequestException.refused(
        "a membership change is in progress; retry when it has finished");
  }

  private boolean acquire(Deadline deadline) {
    try {
      return lock.tryLock(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("the node is stopping");
    }
  }

  /**
   * Throws {@code NOT_LEADER}, including the leader's address, unless this node is the leader and
   * ready to serve.
   */
  public static void requireLeader(Replicator replicator) {
    Leadership leadership = replicator.leadership();
    if (!leadership.ready()) {
      throw RequestException.notLeader(
          replicator.leaderAddress(),
          leadership.isLeader()
              ? replicator
                  .unconfirmedReason()
                  .orElse("this node is the leader but is not ready yet")
              : "this node is not the leader");
    }
  }

  static List<String> names(Collection<PeerAddress> peers) {
    return peers.stream().map(PeerAddress::name).sorted().toList();
  }
}
