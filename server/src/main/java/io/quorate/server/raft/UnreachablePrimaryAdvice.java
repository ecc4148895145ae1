package io.quorate.server.raft;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Builds the message that tells an operator what to do when a replica cannot reach its primary and
 * no election will replace that primary.
 */
public final class UnreachablePrimaryAdvice {
  private static final Duration MIN_UNRESPONSIVE_TIME = Duration.ofSeconds(1);

  private UnreachablePrimaryAdvice() {}

  /** Returns the peer id of the primary that this replica follows; empty on any other node. */
  public static Optional<String> primaryOf(Consensus replica) {
    Set<String> voters = replica.membership().voters();
    return replica.commitPolicy().hasPrimary()
            && voters.size() == 1
            && !voters.contains(replica.self())
        ? voters.stream().findAny()
        : Optional.empty();
  }

  /**
   * Returns advice for the operator if the primary is unresponsive or the connection to it is
   * broken.
   *
   * @param broken a test, by peer id, of whether the connection to a member is broken
   */
  public static Optional<String> check(Replicator replica, Predicate<String> broken) {
    boolean unresponsive =
        replica
            .sinceLeaderContact()
            .filter(since -> since.compareTo(replica.unresponsiveAfter(MIN_UNRESPONSIVE_TIME)) > 0)
            .isPresent();
    return primaryOf(replica)
        .filter(id -> unresponsive || broken.test(id))
        .flatMap(_ -> advice(replica));
  }

  /**
   * Returns instructions for the operator, to be included in the error when the primary cannot be
   * reached. Returns empty if the leader is not a fixed primary.
   */
  public static Optional<String> advice(Consensus replica) {
    Membership members = replica.membership();
    return primaryOf(replica).map(id -> advice(members.nameOf(id), members.nameOf(replica.self())));
  }

  /**
   * Returns the message that reports {@code primary} as unreachable from {@code observer}. Both are
   * node names.
   */
  public static String advice(String primary, String observer) {
    return "the primary %s cannot be reached from %s, where writes and linearizable reads fail. If it is down, restart it or run `quorate failover --dry-run`"
        .formatted(primary, observer);
  }
}
