package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.engine.Engine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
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
  private static final long POLL_MS = 100;
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The longest time without a log entry while some key has a time to live. Reads compute the
   * remaining time from the last entry, and a new leader resumes cluster time from there.
   */
  private static final long MAX_IDLE_MS = 1_000;

  /** How many commands are proposed at once if expiry has fallen behind the writes. */
  private static final int CATCH_UP_COMMANDS = 4;

  private final Consensus consensus;
  private final LocalState state;
  private final Proposer proposer;
  private final PeriodicTask thread;

  /** The engine's next expiry after the previous entry. Only used by the apply thread. */
  private long observedExpiryMs = Long.MAX_VALUE;

  public KeyExpiryProposer(Consensus consensus, LocalState state, Proposer proposer) {
    this.consensus = consensus;
    this.state = state;
    this.proposer = proposer;
    this.thread = new PeriodicTask("quorate-key-expiry", Duration.ofMillis(POLL_MS), this::poll);
    state.observeWith(this::onApplied);
  }

  private void onApplied(Engine engine) {
    if (engine.nextKeyExpiryMs() < observedExpiryMs) {
      thread.wake();
    }
    observedExpiryMs = engine.nextKeyExpiryMs();
  }

  private void poll() throws InterruptedException {
    long expiryMs = state.query(Engine::nextKeyExpiryMs).orElse(Long.MAX_VALUE);
    if (expiryMs == Long.MAX_VALUE || !consensus.leadership().ready()) {
      return;
    }
    long dueMs = Math.min(expiryMs, state.query(Engine::timeMs).orElse(0L) + MAX_IDLE_MS);
    long nowMs = proposer.clusterTimeMs();
    if (dueMs > nowMs) {
      thread.runAgainIn(dueMs - nowMs);
      return;
    }
    Deadline deadline = Deadline.after(PROPOSAL_TIMEOUT);
    try {
      CompletableFuture.allOf(
              Stream.generate(() -> proposer.propose(EXPIRE, deadline))
                  .limit(nowMs - expiryMs > POLL_MS ? CATCH_UP_COMMANDS : 1)
                  .toArray(CompletableFuture<?>[]::new))
          .get(PROPOSAL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      thread.runAgainIn(1);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("cannot delete expired keys; retrying", e);
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
