package io.quorate.server.ratis;

import io.quorate.server.concurrent.TimeInterval;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the local leader has lost contact with a majority of the voters. After one election
 * timeout without a majority, another node may have been elected, so the leader immediately rejects
 * requests that it can no longer serve as NOT_APPLIED instead of letting callers wait. Ratis itself
 * steps down only some time later. Polled by one thread; any thread may read the result.
 */
final class CheckQuorum {
  private static final Logger LOG = LoggerFactory.getLogger(CheckQuorum.class);

  private final Consumer<Duration> onSilenceEnded;
  private final Runnable onChange;
  private long lastPollNanos;
  private long inContactSinceNanos;
  private volatile long isolatedTerm = -1;
  private volatile Contact lastContact = new Contact(-1, 0);
  private volatile @Nullable QuorumLoss lastQuorumLoss;

  /** The last time at which a majority had responded to this node, as the leader of a term. */
  private record Contact(long term, long nanos) {}

  private record QuorumLoss(long term, TimeInterval interval) {}

  /**
   * Creates the check.
   *
   * @param onSilenceEnded the callback for new responses from a majority, which receives a lower
   *     bound of the time without them
   * @param onChange the callback to run when the result of {@link #isIsolatedIn} changes
   */
  CheckQuorum(Consumer<Duration> onSilenceEnded, Runnable onChange) {
    this.onSilenceEnded = onSilenceEnded;
    this.onChange = onChange;
  }

  /**
   * Returns whether this node is the leader of the given term and has lost contact with the
   * majority.
   */
  boolean isIsolatedIn(long term) {
    return isolatedTerm == term;
  }

  /**
   * Returns how long ago a majority last responded to this node as the leader of the given term, or
   * empty if no poll has seen it lead that term. The result can be too high by the time since the
   * last poll, but is never too low.
   */
  Optional<Duration> sinceMajorityContact(long term, long nowNanos) {
    Contact contact = lastContact;
    return contact.term() == term
        ? Optional.of(Duration.ofNanos(nowNanos - contact.nanos()))
        : Optional.empty();
  }

  /**
   * Returns the period during which this node, as leader of the given term, had no contact with the
   * majority. The period ends when the node hears of a later term. Returns null if the node was in
   * contact at the end of that term, or was not the leader.
   */
  @Nullable TimeInterval quorumLoss(long term) {
    QuorumLoss loss = lastQuorumLoss;
    return loss != null && loss.term() == term ? loss.interval() : null;
  }

  /**
   * Checks whether this node, if it is the leader, is still in contact with a majority of the
   * voters.
   *
   * @param timeout a time between the minimum election timeout, after which followers may elect a
   *     new leader, and the maximum, some time after which Ratis steps down
   */
  void poll(Replicator replicator, Duration timeout, long nowNanos) {
    Leadership leadership = replicator.leadership();
    long term = leadership.term();
    long before = isolatedTerm;
    isolatedTerm =
        leadership.isLeader()
                && nowNanos - updateContact(replicator, term, nowNanos) >= timeout.toNanos()
            ? term
            : -1;
    if (isolatedTerm != before) {
      if (isolatedTerm >= 0) {
        lastQuorumLoss = new QuorumLoss(term, new TimeInterval(lastContact.nanos(), nowNanos));
        LOG.warn(
            "no response from a majority of the voters for {} ms; rejecting writes and linearizable"
                + " reads",
            timeout.toMillis());
      }
      onChange.run();
    }
    QuorumLoss loss = lastQuorumLoss;
    if (loss == null || loss.term() != term) {
      return;
    }
    if (isolatedTerm >= 0 || !leadership.isLeader()) {
      inContactSinceNanos = nowNanos;
      lastQuorumLoss =
          new QuorumLoss(term, new TimeInterval(loss.interval().startNanos(), nowNanos));
    } else if (nowNanos - inContactSinceNanos >= timeout.toNanos()) {
      // Forget the loss of quorum only after a full timeout in contact with the majority. A single
      // reply is not enough, because it may only announce that there is a new leader.
      lastQuorumLoss = null;
    }
  }

  /** Returns the time of the last contact with a majority. The election itself is the first. */
  private long updateContact(Replicator replicator, long term, long nowNanos) {
    Contact contact = lastContact;
    long nanos = contact.term() == term ? contact.nanos() : nowNanos;
    Optional<Duration> since = sinceMajorityReplied(replicator);
    if (since.isPresent() && nowNanos - nanos > since.get().toNanos()) {
      long repliedNanos = nowNanos - since.get().toNanos();
      if (repliedNanos - lastPollNanos > 0) {
        onSilenceEnded.accept(Duration.ofNanos(lastPollNanos - nanos));
      }
      nanos = repliedNanos;
    }
    lastPollNanos = nowNanos;
    lastContact = new Contact(term, nanos);
    return nanos;
  }

  /** Returns the age of the oldest reply in the majority that has replied most recently. */
  private static Optional<Duration> sinceMajorityReplied(Replicator replicator) {
    Membership membership = replicator.membership();
    Map<String, Duration> ages = new HashMap<>();
    membership
        .allVoters()
        .forEach(voter -> replicator.sinceLastReply(voter).ifPresent(age -> ages.put(voter, age)));
    ages.put(replicator.self(), Duration.ZERO);
    Set<String> replied = new HashSet<>();
    for (var voter : ages.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList()) {
      replied.add(voter.getKey());
      if (membership.isMajority(replied)) {
        return Optional.of(voter.getValue());
      }
    }
    return Optional.empty();
  }
}
