package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs on the leader and proposes the deletion of keys at the millisecond at which their time to
 * live passes. Has its own thread, so that it never waits behind {@link ExpiryProposer}.
 */
public final class KeyExpiryProposer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyExpiryProposer.class);
  private static final Command EXPIRE = new Command.ExpireKeys(Limits.KEYS_PER_CHUNK);
  private static final long RETRY_MS = 100;
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The longest time without a log entry while some key has a time to live. A new leader and a
   * restore resume cluster time from the last entry, which extends each key's life by this much.
   */
  private static final long MAX_IDLE_MS = 1_000;

  /** How many commands are proposed at once if expiry has fallen behind the writes. */
  private static final int CATCH_UP_COMMANDS = 4;

  private final Consensus consensus;
  private final LocalState state;
  private final Proposer proposer;
  private final BackgroundTask task;

  public KeyExpiryProposer(Consensus consensus, LocalState state, Proposer proposer) {
    this.consensus = consensus;
    this.state = state;
    this.proposer = proposer;
    this.task = new BackgroundTask("quorate-key-expiry", this::poll);
    consensus.onLeadershipChange(this::schedule);
    state.onChange(this::schedule);
  }

  private void schedule() {
    long dueMs = state.query(KeyExpiryProposer::dueMs).orElse(Long.MAX_VALUE);
    if (dueMs == Long.MAX_VALUE) {
      return;
    }
    Leadership leadership = consensus.leadership();
    if (leadership.isLeader()) {
      long delayMs =
          leadership.ready()
              ? Math.clamp(dueMs - proposer.clusterTimeMs(), 1, MAX_IDLE_MS)
              : RETRY_MS;
      task.wakeIn(Duration.ofMillis(delayMs));
    }
  }

  /** Returns the cluster time of the next proposal, or {@code Long.MAX_VALUE} if none is due. */
  private static long dueMs(Engine engine) {
    long expiryMs = engine.nextKeyExpiryMs();
    return expiryMs == Long.MAX_VALUE
        ? expiryMs
        : Math.min(expiryMs, engine.timeMs() + MAX_IDLE_MS);
  }

  private void poll() throws InterruptedException {
    long expiryMs = state.query(Engine::nextKeyExpiryMs).orElse(Long.MAX_VALUE);
    long nowMs = proposer.clusterTimeMs();
    if (!consensus.leadership().ready()
        || state.query(KeyExpiryProposer::dueMs).orElse(Long.MAX_VALUE) > nowMs) {
      schedule();
      return;
    }
    Deadline deadline = Deadline.after(PROPOSAL_TIMEOUT);
    try {
      CompletableFuture.allOf(
              Stream.generate(() -> proposer.propose(EXPIRE, deadline))
                  .limit(nowMs - expiryMs > RETRY_MS ? CATCH_UP_COMMANDS : 1)
                  .toArray(CompletableFuture<?>[]::new))
          .get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      schedule();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("cannot delete expired keys; retrying", e);
      task.wakeIn(Duration.ofMillis(RETRY_MS));
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
