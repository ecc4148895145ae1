package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.cluster.election.IntentPublisher;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On a witness that was elected, which happens when it alone has the newest log: gives leadership
 * to the member with data that lacks least of it. Raft sends that one the rest first. Until then
 * the cluster takes no writes.
 */
final class WitnessLeadershipTransfer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WitnessLeadershipTransfer.class);
  private static final Duration LOOK = Duration.ofMillis(50);

  /** For one that has just stopped answering another one may be there. */
  private static final Duration TRANSFER = Duration.ofSeconds(2);

  private static final Duration IN_REACH = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final Predicate<String> witness;
  private final IntentPublisher announcer;
  private final PeriodicTask thread;
  private long saidTerm = -1; // only touched by the thread

  /**
   * @param witness whether a member has no data either
   */
  WitnessLeadershipTransfer(
      Replicator replicator, Predicate<String> witness, IntentPublisher announcer) {
    this.replicator = replicator;
    this.witness = witness;
    this.announcer = announcer;
    this.thread = new PeriodicTask("quorate-witness", LOOK, this::look);
    replicator.onLeadershipChange(thread::wake);
  }

  private void look() {
    Leadership now = replicator.leadership();
    if (!now.leads()) {
      return;
    }
    Optional<String> successor = successor();
    if (now.term() != saidTerm) {
      saidTerm = now.term();
      LOG.info("this witness was elected, since it has the newest log, and hands leadership over");
    }
    if (successor.isEmpty()) {
      return;
    }
    announcer.announce(
        LeadershipIntent.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(now.term())
            .setTrigger("witness")
            .setTarget(successor.get())
            .build());
    try {
      replicator.transferLeadership(successor.get(), TRANSFER).join();
      LOG.info("{} leads now", replicator.membership().nameOf(successor.get()));
    } catch (CompletionException e) {
      LOG.info("leadership is not handed over yet: {}", String.valueOf(e.getCause()));
    }
  }

  private Optional<String> successor() {
    Membership membership = replicator.membership();
    return membership.voters().stream()
        .filter(id -> !id.equals(replicator.self()) && !witness.test(id))
        .filter(
            id ->
                replicator
                    .sinceLastReply(id)
                    .filter(since -> since.compareTo(replicator.silence(IN_REACH)) < 0)
                    .isPresent())
        .max(Comparator.comparingLong(replicator::matchIndex));
  }

  @Override
  public void close() {
    thread.close();
  }
}
