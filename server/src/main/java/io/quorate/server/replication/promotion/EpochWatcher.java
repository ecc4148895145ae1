package io.quorate.server.replication.promotion;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.PeriodicTask;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees to it that this node does not stay behind: it follows its cluster into an epoch that began
 * while it was away, opens its group when that has failed, and when a take-over that it was sealed
 * for comes to nothing, it makes one itself.
 */
public final class EpochWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EpochWatcher.class);
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** Whoever has sealed this node has founded an epoch by then, or is gone. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final PromotionAcceptor seat;
  private final PromotionCoordinator takeOver;
  private final Consumer<String> conflict;
  private final BooleanSupplier over;
  private final PeriodicTask thread;
  private volatile String said = "";

  /**
   * @param conflict told why, when the cluster has gone on in a way that this node cannot follow
   * @param over whether this node is to open nothing any more
   */
  public EpochWatcher(
      PromotionAcceptor seat,
      PromotionCoordinator takeOver,
      Consumer<String> conflict,
      BooleanSupplier over) {
    this.seat = seat;
    this.takeOver = takeOver;
    this.conflict = conflict;
    this.over = over;
    this.thread = new PeriodicTask("quorate-lookout", LOOK, this::look);
  }

  private void look() {
    if (over.getAsBoolean()) {
      return;
    }
    try {
      seat.remember();
      if (!takeOver.followLatest()) {
        seat.open();
      }
    } catch (RequestException refusal) {
      if (refusal.error().getCode() == ErrorCode.REFUSED) {
        conflict.accept(refusal.error().getMessage());
      } else {
        say(refusal.error().getMessage());
      }
      return;
    } catch (IOException | RuntimeException failure) {
      say(failure.toString());
      return;
    }
    if (seat.waits().isZero()) {
      said = "";
    }
    // Not all at the same time: each would outbid the others.
    Duration patience = PATIENCE.plusMillis(ThreadLocalRandom.current().nextLong(3000));
    if (seat.waits().compareTo(patience) > 0) {
      try {
        String present = takeOver.present(); // waits while somebody is founding an epoch
        if (!takeOver.followLatest()) {
          takeOver.resume(present);
        }
      } catch (RequestException trouble) {
        say(trouble.error().getMessage());
      } catch (IOException failure) {
        say(failure.toString());
      }
    }
  }

  /** What keeps this node from going on, as far as it was tried; empty = nothing is known. */
  public String obstacle() {
    return said;
  }

  private void say(String message) {
    if (!message.equals(said)) {
      said = message;
      LOG.info("this node waits for the cluster's latest epoch: {}", message);
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
