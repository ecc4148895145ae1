package io.quorate.server.replication.promotion;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node in the cluster's latest epoch. A background thread moves the node into any epoch
 * that started while it was offline, and retries opening the Raft group after a failure. If a
 * promotion has frozen this node's log but never completes, the thread starts a new promotion.
 */
public final class EpochWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EpochWatcher.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long a sealed node (one whose log is frozen for a promotion) waits for the new epoch before
   * it assumes that the promotion coordinator has failed.
   */
  private static final Duration SEALED_TIMEOUT = Duration.ofSeconds(5);

  private final PromotionAcceptor acceptor;
  private final PromotionCoordinator coordinator;
  private final Consumer<String> onConflict;
  private final BooleanSupplier stopped;
  private final BooleanSupplier allInEpoch;
  private final BackgroundTask task;
  private volatile String lastFailure = "";

  /**
   * Starts the background thread.
   *
   * @param onConflict a callback that receives the reason if this node cannot follow the cluster
   *     into its latest epoch
   * @param stopped a supplier of whether this node must no longer open its group
   * @param allInEpoch a supplier of whether all members are known to follow this node's leader, so
   *     that none of them needs to be asked for a later epoch
   */
  public EpochWatcher(
      PromotionAcceptor acceptor,
      PromotionCoordinator coordinator,
      Consumer<String> onConflict,
      BooleanSupplier stopped,
      BooleanSupplier allInEpoch) {
    this.acceptor = acceptor;
    this.coordinator = coordinator;
    this.onConflict = onConflict;
    this.stopped = stopped;
    this.allInEpoch = allInEpoch;
    this.task = new BackgroundTask("quorate-epoch-watcher", this::poll).every(POLL_INTERVAL);
  }

  private void poll() {
    if (stopped.getAsBoolean()) {
      return;
    }
    try {
      acceptor.persistMembers();
      if ((!allInEpoch.getAsBoolean() || coordinator.mustAnnounceRejoin())
          && !coordinator.followLatest()) {
        acceptor.open();
      }
    } catch (RequestException refusal) {
      if (refusal.error().getCode() == ErrorCode.REFUSED) {
        onConflict.accept(refusal.error().getMessage());
      } else {
        recordFailure(refusal.error().getMessage());
      }
      return;
    } catch (IOException | RuntimeException failure) {
      recordFailure(failure.toString());
      return;
    }
    if (acceptor.waitingTime().isZero()) {
      lastFailure = "";
    }
    // Add jitter. Otherwise the members would restart the stalled promotion at the same time and
    // keep preempting each other.
    Duration timeout = SEALED_TIMEOUT.plusMillis(ThreadLocalRandom.current().nextLong(3000));
    if (acceptor.waitingTime().compareTo(timeout) > 0) {
      try {
        // This call waits for members that are completing a promotion, so the check below sees the
        // result of that promotion.
        String leader = coordinator.reachableLeader();
        if (!coordinator.followLatest()) {
          coordinator.resume(leader);
        }
      } catch (RequestException e) {
        recordFailure(e.error().getMessage());
      } catch (IOException failure) {
        recordFailure(failure.toString());
      }
    }
  }

  /**
   * Returns why this node last failed to follow the cluster into its latest epoch, or an empty
   * string if no failure is known.
   */
  public String failureReason() {
    return lastFailure;
  }

  private void recordFailure(String message) {
    if (!message.equals(lastFailure)) {
      lastFailure = message;
      LOG.info("waiting to enter the cluster's latest epoch: {}", message);
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
