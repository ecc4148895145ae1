package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Proposes, on the leader, the removal of expired leases, expired sessions and the documents of
 * dropped collections. Runs on its own thread.
 *
 * <p>The state machine decides what has expired, using the cluster time of the log entry. A
 * proposal that comes too early has no effect, so the timing here only needs to be approximate.
 */
public final class ExpiryProposer implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  private final Consensus replicator;
  private final LocalState state;
  private final Proposer proposer;
  private final LongSupplier clusterNowMs;
  private final PeriodicTask thread;

  /**
   * Starts the polling thread.
   *
   * @param clusterNowMs supplies the approximate cluster time of the next log entry
   */
  public ExpiryProposer(
      Consensus replicator, LocalState state, Proposer proposer, LongSupplier clusterNowMs) {
    this.replicator = replicator;
    this.state = state;
    this.proposer = proposer;
    this.clusterNowMs = clusterNowMs;
    this.thread = new PeriodicTask("quorate-expirer", POLL_INTERVAL, this::poll);
  }

  private void poll() throws Exception {
    var deleteChunk = new Command.DeleteDropped(Limits.KEYS_PER_CHUNK);
    do {
      proposeWhileDue(
          engine -> engine.nextLeaseExpiryMs() <= clusterNowMs.getAsLong(),
          new Command.ExpireLeases(Limits.KEYS_PER_CHUNK));
      proposeWhileDue(
          engine -> engine.nextSessionExpiryMs() <= clusterNowMs.getAsLong(),
          new Command.ExpireSessions(Limits.KEYS_PER_CHUNK));
    } while (proposeIfDue(Engine::hasDropped, deleteChunk)); // expiry runs between chunks
  }

  private void proposeWhileDue(Function<Engine, Boolean> isDue, Command command) throws Exception {
    boolean proposed;
    do {
      proposed = proposeIfDue(isDue, command);
    } while (proposed);
  }

  /**
   * Proposes the cleanup command if it is due, and returns whether it was proposed. After a
   * proposal, sleeps for as long as the proposal took, to leave capacity for client writes.
   */
  private boolean proposeIfDue(Function<Engine, Boolean> isDue, Command command) throws Exception {
    if (!replicator.leadership().ready() || !state.query(isDue).orElse(false)) {
      return false;
    }
    long startNanos = System.nanoTime();
    proposer
        .propose(command, Deadline.after(PROPOSAL_TIMEOUT))
        .get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    TimeUnit.NANOSECONDS.sleep(System.nanoTime() - startNanos);
    return true;
  }

  @Override
  public void close() {
    thread.close();
  }
}
