package io.quorate.server.request.write;

import com.google.common.primitives.Longs;
import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.document.IndexMaintenance;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Runs on the leader and proposes log entries that remove expired leases, expired client sessions
 * and the documents of dropped collections, and that build and delete field indexes. Has its own
 * thread.
 *
 * <p>The state machine decides what has expired, based on the timestamp of the log entry. A
 * proposal that comes too early has no effect, so the timing here only needs to be approximate.
 */
public final class ExpiryProposer implements AutoCloseable {
  /** The shortest time between two rounds, which lets one entry remove many expired records. */
  private static final long MIN_DELAY_MS = 100;

  private static final long MAX_DELAY_MS = 60_000;
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  private final Consensus replicator;
  private final LocalState state;
  private final Proposer proposer;
  private final LongSupplier clusterNowMs;
  private final BooleanSupplier disksFull;
  private final BackgroundTask task;

  /**
   * Creates the proposer, whose thread starts when this node is the leader and has something to
   * remove or build.
   *
   * @param clusterNowMs supplies the approximate timestamp that the next log entry will have
   * @param disksFull whether writes that add data are rejected, which also pauses index builds
   */
  public ExpiryProposer(
      Consensus replicator,
      LocalState state,
      Proposer proposer,
      LongSupplier clusterNowMs,
      BooleanSupplier disksFull) {
    this.replicator = replicator;
    this.state = state;
    this.proposer = proposer;
    this.clusterNowMs = clusterNowMs;
    this.disksFull = disksFull;
    this.task = new BackgroundTask("quorate-expiry", this::poll);
    replicator.onLeadershipChange(this::schedule);
    state.onChange(this::schedule);
  }

  private void schedule() {
    long dueMs = state.query(ExpiryProposer::dueMs).orElse(Long.MAX_VALUE);
    if (dueMs != Long.MAX_VALUE && replicator.leadership().isLeader()) {
      task.wakeIn(
          Duration.ofMillis(
              Math.clamp(dueMs - clusterNowMs.getAsLong(), MIN_DELAY_MS, MAX_DELAY_MS)));
    }
  }

  /**
   * Returns the cluster time at which there is work, or {@code Long.MAX_VALUE} if there is none.
   */
  private static long dueMs(Engine engine) {
    return engine.hasDropped() || engine.hasIndexTasks()
        ? 0
        : Longs.min(
            engine.nextLeaseExpiryMs(),
            engine.nextSessionExpiryMs(),
            engine.nextIdempotencyExpiryMs());
  }

  private void poll() throws Exception {
    var deleteChunk = new Command.DeleteDropped(Limits.KEYS_PER_CHUNK);
    var indexChunk = new Command.MaintainIndexes(Limits.KEYS_PER_CHUNK);
    boolean more;
    // One chunk of each kind per round, so that the lock of a dead holder is freed promptly.
    do {
      more =
          proposeIfDue(
              engine -> engine.nextLeaseExpiryMs() <= clusterNowMs.getAsLong(),
              new Command.ExpireLeases(Limits.KEYS_PER_CHUNK));
      more |=
          proposeIfDue(
              engine -> engine.nextSessionExpiryMs() <= clusterNowMs.getAsLong(),
              new Command.ExpireSessions(Limits.KEYS_PER_CHUNK));
      more |=
          proposeIfDue(
              engine -> engine.nextIdempotencyExpiryMs() <= clusterNowMs.getAsLong(),
              new Command.ExpireIdempotencyKeys(Limits.KEYS_PER_CHUNK));
      more |= proposeIfDue(Engine::hasDropped, deleteChunk);
      more |= proposeIfDue(this::isIndexChunkDue, indexChunk);
    } while (more);
    schedule();
  }

  private boolean isIndexChunkDue(Engine engine) {
    if (!engine.hasIndexTasks() || !disksFull.getAsBoolean()) {
      return engine.hasIndexTasks();
    }
    try (StateView view = engine.view()) {
      return !view.read(reader -> IndexMaintenance.isBuildNext(reader, proposer.entryVersion()));
    }
  }

  /**
   * Proposes the cleanup command if {@code isDue} finds something to remove, and returns whether
   * the command was proposed. Afterward, sleeps for as long as the proposal took, to leave capacity
   * for client writes.
   */
  private boolean proposeIfDue(Function<Engine, Boolean> isDue, Command command) throws Exception {
    if (!replicator.leadership().ready() || !state.query(isDue).orElse(false)) {
      return false;
    }
    long startNanos = System.nanoTime();
    try {
      proposer
          .propose(command, Deadline.after(PROPOSAL_TIMEOUT))
          .get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return false; // The health monitor reports why nothing commits.
    }
    TimeUnit.NANOSECONDS.sleep(System.nanoTime() - startNanos);
    return true;
  }

  @Override
  public void close() {
    task.close();
  }
}
