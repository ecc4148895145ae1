package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.server.concurrent.BackgroundTask;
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
 * Transfers leadership from an elected witness to the healthy data member with the most complete
 * log. Runs on its own thread.
 *
 * <p>A witness is elected only when no other member has the newest log. Raft sends the missing
 * entries to the target before the transfer, and the cluster accepts no writes until then.
 */
public final class WitnessLeadershipTransfer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WitnessLeadershipTransfer.class);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

  /**
   * The timeout for one transfer attempt. It is short so that another member can be tried if the
   * target has just stopped responding.
   */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);

  private final Replicator replicator;
  private final Predicate<String> isWitness;
  private final Predicate<String> isHealthy;
  private final StepDownAnnouncer publisher;
  private final BackgroundTask task;
  // The last term for which the leadership transfer was logged, so that retries are not logged
  // again. Only the polling thread accesses this field.
  private long loggedTerm = -1;

  /**
   * Starts a task that transfers leadership away whenever this witness (a voter without data) is
   * elected.
   *
   * @param isWitness tests whether another member is also a witness
   */
  public WitnessLeadershipTransfer(
      Replicator replicator,
      Predicate<String> isWitness,
      Predicate<String> isHealthy,
      StepDownAnnouncer publisher) {
    this.isHealthy = isHealthy;
    this.replicator = replicator;
    this.isWitness = isWitness;
    this.publisher = publisher;
    this.task = new BackgroundTask("quorate-witness", this::poll);
    replicator.onLeadershipChange(task::wake);
    task.wake();
  }

  private void poll() {
    transfer();
    if (replicator.leadership().isLeader()) {
      task.wakeIn(RETRY_INTERVAL);
    }
  }

  private void transfer() {
    Leadership leadership = replicator.leadership();
    if (!leadership.isLeader()) {
      return;
    }
    Optional<String> successor = successor();
    if (leadership.term() != loggedTerm) {
      loggedTerm = leadership.term();
      LOG.info("this witness was elected because it has the newest log; transferring leadership");
    }
    if (successor.isEmpty()) {
      return;
    }
    publisher.announce(
        LeadershipIntent.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(leadership.term())
            .setTrigger("witness")
            .setTarget(successor.get())
            .build());
    try {
      replicator.transferLeadership(successor.get(), TRANSFER_TIMEOUT).join();
      LOG.info("transferred leadership to {}", replicator.membership().nameOf(successor.get()));
    } catch (CompletionException e) {
      LOG.info("leadership transfer failed and will be retried: {}", String.valueOf(e.getCause()));
    }
  }

  private Optional<String> successor() {
    Membership membership = replicator.membership();
    return membership.voters().stream()
        .filter(id -> !id.equals(replicator.self()) && !isWitness.test(id))
        .filter(replicator::isResponsive)
        .max(
            Comparator.<String, Boolean>comparing(isHealthy::test)
                .thenComparingLong(replicator::matchIndex));
  }

  @Override
  public void close() {
    task.close();
  }
}
