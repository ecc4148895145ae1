package io.quorate.server.node.group;

import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Proposes the end of what is past its time, as the cluster's clock counts it: leases, sessions,
 * documents of dropped collections. The decision itself is made by apply, by entry time: proposing
 * too early does nothing, so this only has to be roughly right.
 */
public final class ExpiryProposer implements AutoCloseable {
  private static final Duration LOOK = Duration.ofMillis(100);
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final Consensus replicator;
  private final LocalState state;
  private final Proposer proposer;
  private final LongSupplier clusterNowMs;
  private final PeriodicTask thread;

  /**
   * @param clusterNowMs the time that the next entry would be stamped with, about
   */
  public ExpiryProposer(
      Consensus replicator, LocalState state, Proposer proposer, LongSupplier clusterNowMs) {
    this.replicator = replicator;
    this.state = state;
    this.proposer = proposer;
    this.clusterNowMs = clusterNowMs;
    this.thread = new PeriodicTask("quorate-expirer", LOOK, this::look);
  }

  private void look() throws Exception {
    var someDropped = new Command.DeleteDropped(Limits.KEYS_PER_CHUNK);
    do {
      endAll(
          engine -> engine.nextLeaseExpiryMs() <= clusterNowMs.getAsLong(),
          new Command.ExpireLeases(Limits.KEYS_PER_CHUNK));
      endAll(
          engine -> engine.nextSessionExpiryMs() <= clusterNowMs.getAsLong(),
          new Command.ExpireSessions(Limits.KEYS_PER_CHUNK));
    } while (isDone(Engine::hasDropped, someDropped)); // others wait for leases to end
  }

  private void endAll(Function<Engine, Boolean> isDue, Command command) throws Exception {
    boolean isDone;
    do {
      isDone = isDone(isDue, command);
    } while (isDone);
  }

  /** One entry if it is due, and then as much time for what clients write. */
  private boolean isDone(Function<Engine, Boolean> isDue, Command command) throws Exception {
    if (!replicator.leadership().ready() || !state.ask(isDue).orElse(false)) {
      return false;
    }
    long began = System.nanoTime();
    proposer
        .propose(command, Deadline.after(PATIENCE))
        .get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    TimeUnit.NANOSECONDS.sleep(System.nanoTime() - began);
    return true;
  }

  @Override
  public void close() {
    thread.close();
  }
}
