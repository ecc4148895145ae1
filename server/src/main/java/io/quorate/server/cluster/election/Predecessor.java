package io.quorate.server.cluster.election;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command.RecordElection;
import io.quorate.command.ReplicaSet;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.Membership;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The leader that a new leader replaced.
 *
 * <p>The latest election record does not always name it, because a forced promotion or a restore
 * rolls back records together with other writes. The metadata of the new epoch is not part of the
 * log, and therefore takes precedence.
 *
 * @param name the leader's name, or an empty string if there was none or it is unknown
 * @param caveat a clause to append to the cause of the change, or an empty string
 */
record Predecessor(String name, String caveat) {
  /**
   * Determines the predecessor of a leader.
   *
   * @param led the new leader and its term
   * @param observed the latest earlier leader that a running node remembers
   * @param epoch the metadata of this node's current epoch, or null in the first epoch
   */
  static Predecessor of(
      LeaderTerm led,
      LeaderTerm observed,
      @Nullable EpochHistory epoch,
      List<RecordElection> elections,
      Membership membership) {
    Optional<RecordElection> last =
        elections.stream()
            .filter(election -> election.term() < led.term())
            .max(Comparator.comparingLong(RecordElection::term));
    String recorded = last.map(RecordElection::to).orElse("");
    long recordedTerm = last.map(RecordElection::term).orElse(0L);
    boolean isObserved = !observed.leader().isEmpty();
    String remembered = isObserved ? membership.nameOf(observed.leader()) : recorded;
    if (epoch == null
        || epoch.previousSets().isEmpty()
        || epoch.initialSet().epoch() != TermHistory.epochOf(led.term())
        || epoch.initialSet().epoch()
            == TermHistory.epochOf(Math.max(observed.term(), recordedTerm))) {
      return new Predecessor(remembered, "");
    }

    ReplicaSet before = epoch.previousSets().getLast();
    String name;
    if (epoch.restored()) {
      // A restore requires a running leader, and names it as the first primary of the new epoch.
      name = membership.nameOf(epoch.initialSet().primary());
    } else if (!before.elected()) {
      name = membership.nameOf(before.primary());
    } else {
      // If the log ends in a later term, its leader was neither recorded nor observed.
      boolean isLatest = Math.max(observed.term(), recordedTerm) >= epoch.startPosition().term();
      name = !isLatest ? "" : observed.term() > recordedTerm ? remembered : recorded;
    }

    if (name.isEmpty()) {
      return new Predecessor("", "; the previous leader is unknown");
    }
    // An election that was observed is added to the history afterward, so it leaves no gap.
    if (!name.equals(recorded) && !name.equals(remembered)) {
      return new Predecessor(
          name, "; the record of how %s had become the leader was lost".formatted(name));
    }
    boolean mayBeOutdated =
        epoch.initialSet().forced() && (before.elected() || before.primary().equals(led.leader()));
    return new Predecessor(
        name, mayBeOutdated ? "; the unreachable members may have had a leader after " + name : "");
  }
}
