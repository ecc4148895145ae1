package io.quorate.server.cluster.election;

import io.quorate.server.raft.LeaderContacts.Contact;
import io.quorate.server.raft.LeaderHistory;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.LeaderHistory.WonElection;
import io.quorate.server.ratis.RatisGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Supplies this node's observations for the election history: the leader changes that its Raft
 * member saw, and its own process pauses, disk stalls and losses of connectivity.
 *
 * @param before the maximum time between the end of a stall and the loss of leadership for the
 *     stall to count as the cause
 * @param minTimeout the configured minimum election timeout
 */
public record LocalElectionObservations(
    RatisGroup replicator,
    StallDiagnosis diagnosis,
    Duration before,
    Duration minTimeout,
    Predicate<String> isWitness)
    implements ElectionObservations {
  private LeaderHistory history() {
    return replicator.elections().history();
  }

  @Override
  public void onReady() {
    history().ready();
  }

  @Override
  public WonElection lastWonElection() {
    return history().last();
  }

  @Override
  public LeaderTerm leaderBefore(long term) {
    return history().before(term);
  }

  @Override
  public List<LeaderTerm> leadersBetween(long after, long before) {
    return history().between(after, before);
  }

  @Override
  public void addReportedLeader(LeaderTerm led) {
    history().onLeaderReported(led);
  }

  /**
   * Returns the process pause, disk stall or loss of connectivity that explains why this node lost
   * leadership in the given term, if any. If this node also won the next election, the time of that
   * election is used as the end of the term.
   */
  @Override
  public Optional<Stall> stallInTerm(long term) {
    return diagnosis.between(
        history().stallWindowStartNanos(term, before),
        System.nanoTime(),
        replicator.elections().quorumLoss(term));
  }

  /** Returns when this node last saw a leader that could commit writes, before the given term. */
  Optional<Contact> lastContactBefore(long term) {
    return replicator.elections().contacts().before(term).stream()
        .filter(contact -> !isWitness.test(leaderBefore(contact.term() + 1).leader()))
        .findFirst()
        .map(this::withoutStalls);
  }

  private Contact withoutStalls(Contact contact) {
    long nanos = contact.nanos();
    if (contact.ownTerm()) {
      var loss = replicator.elections().quorumLoss(contact.term());
      nanos = loss == null ? nanos : Math.min(nanos, loss.startNanos());
    }
    long first = replicator.elections().contacts().firstNanos(contact);
    return new Contact(
        contact.term(), diagnosis.beforePause(first, nanos, minTimeout), contact.ownTerm());
  }

  @Override
  public long unknownEntries() {
    return replicator.unknownOutcomeCount();
  }
}
