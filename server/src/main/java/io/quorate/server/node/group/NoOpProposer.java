package io.quorate.server.node.group;

import io.quorate.command.Command;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.request.write.Proposer;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Un-sticks a member that is in touch but does not catch up while nothing is written: on an idle
 * leader Ratis 3.3.0 answers a member that lost entries with heartbeats for ever (RATIS-2523); one
 * more entry in the log makes it send the missing ones.
 */
public final class NoOpProposer implements AutoCloseable {
  private static final Duration LOOK = Duration.ofMillis(500);
  private static final Duration IN_TOUCH = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final Proposer proposer;
  private final PeriodicTask thread;
  private long commitBefore = -1;

  public NoOpProposer(Replicator replicator, Proposer proposer) {
    this.replicator = replicator;
    this.proposer = proposer;
    this.thread = new PeriodicTask("quorate-nudge", LOOK, this::look);
  }

  private void look() {
    if (!replicator.leadership().ready()) {
      return;
    }
    long commit = replicator.commitIndex();
    boolean idle = commit == commitBefore;
    commitBefore = commit;
    if (idle
        && stuck(replicator.membership()).anyMatch(peer -> replicator.matchIndex(peer) < commit)) {
      var _ = proposer.propose(new Command.Noop(), Deadline.after(Deadline.DEFAULT));
    }
  }

  private Stream<String> stuck(Membership membership) {
    return Stream.concat(membership.allVoters(), membership.learners().stream())
        .filter(peer -> !peer.equals(replicator.self()))
        .filter(
            peer ->
                replicator
                    .sinceLastReply(peer)
                    .filter(since -> since.compareTo(IN_TOUCH) < 0)
                    .isPresent());
  }

  @Override
  public void close() {
    thread.close();
  }
}
