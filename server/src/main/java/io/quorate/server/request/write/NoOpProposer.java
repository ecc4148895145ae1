package io.quorate.server.request.write;

import io.quorate.command.Command;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Proposes a no-op entry when a reachable member appears to lag while the leader is idle. Runs on
 * the ticker thread.
 *
 * <p>A member acknowledges only entries that are in its log. After a full sync, its snapshot may
 * cover the leader's last entry, so the leader learns its position only from a new entry.
 */
public final class NoOpProposer implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final Proposer proposer;
  private final BackgroundTask task;
  private long previousCommitIndex = -1;

  public NoOpProposer(Replicator replicator, Proposer proposer, Ticker ticker) {
    this.replicator = replicator;
    this.proposer = proposer;
    this.task = ticker.newTask(this::poll).every(POLL_INTERVAL);
  }

  private void poll() {
    if (!replicator.leadership().ready()) {
      return;
    }
    long commit = replicator.commitIndex();
    boolean idle = commit == previousCommitIndex;
    previousCommitIndex = commit;
    if (idle
        && reachablePeers(replicator.membership())
            .anyMatch(peer -> replicator.matchIndex(peer) < commit)) {
      var _ = proposer.propose(new Command.Noop(), Deadline.after(Deadline.DEFAULT));
    }
  }

  private Stream<String> reachablePeers(Membership membership) {
    return Stream.concat(membership.allVoters(), membership.learners().stream())
        .filter(peer -> !peer.equals(replicator.self()))
        .filter(peer ->
            replicator
                .sinceLastReply(peer)
                .filter(since -> since.compareTo(CONTACT_TIMEOUT) < 0)
                .isPresent());
  }

  @Override
  public void close() {
    task.close();
  }
}
