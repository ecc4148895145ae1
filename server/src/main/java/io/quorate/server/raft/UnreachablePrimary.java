package io.quorate.server.raft;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The advice that a replica gives when it cannot reach a primary that no election replaces. */
public final class UnreachablePrimary {
  private static final Duration SILENCE = Duration.ofSeconds(1);

  private UnreachablePrimary() {}

  /** Returns the peer id of the primary that this replica follows; empty on any other node. */
  public static Optional<String> primaryOf(Consensus replica) {
    Set<String> voters = replica.membership().voters();
    return replica.hasPrimary() && voters.size() == 1 && !voters.contains(replica.self())
        ? voters.stream().findAny()
        : Optional.empty();
  }

  /**
   * Returns the advice if the primary is silent or the connection to it is broken.
   *
   * @param broken tests by peer id whether the connection to a member is broken
   */
  public static Optional<String> check(Replicator replica, Predicate<String> broken) {
    boolean silent =
        replica
            .sinceLeaderHeard()
            .filter(since -> since.compareTo(replica.silence(SILENCE)) > 0)
            .isPresent();
    return primaryOf(replica).filter(id -> silent || broken.test(id)).flatMap(_ -> advice(replica));
  }

  /** Returns the advice for a caller that has failed to reach the leader, if that is a primary. */
  public static Optional<String> advice(Consensus replica) {
    Membership members = replica.membership();
    return primaryOf(replica).map(id -> advice(members.nameOf(id), members.nameOf(replica.self())));
  }

  /** Returns the advice for the two node names. */
  public static String advice(String primary, String observer) {
    return "the primary %s cannot be reached from %s, where writes and linearizable reads fail. If it is down, restart it or run `quorate replication promote --plan`"
        .formatted(primary, observer);
  }
}
