package io.quorate.server.cluster.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command.RecordElection;
import io.quorate.command.ElectionDetails;
import io.quorate.command.ReplicaSet;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests whom node a names as its predecessor in epoch 3. It also bootstrapped the cluster. */
class PredecessorTest {
  private static final Set<String> MEMBERS = Set.of("a", "b", "c");
  private static final long EPOCH_2 = TermHistory.TERMS_PER_EPOCH + 1;
  private static final long EPOCH_3 = 2 * TermHistory.TERMS_PER_EPOCH + 1;
  private static final String LOST = "; the record of how b had become the leader was lost";

  private final List<RecordElection> elections = new ArrayList<>(List.of(election(1, "a")));
  private LeaderTerm observed = LeaderTerm.UNKNOWN;

  private static RecordElection election(long term, String to) {
    return new RecordElection(1, term, "", to, "unknown", "", -1, -1, -1, ElectionDetails.NONE);
  }

  private static ReplicaSet appointed(String primary, long epoch, boolean forced) {
    return new ReplicaSet(primary, MEMBERS, 1, "async", 1, forced, epoch);
  }

  private static EpochHistory epoch(
      ReplicaSet initialSet, ReplicaSet before, long lastTerm, boolean restored) {
    var ancestor = new EpochHistory.Ancestor("old", before.epoch(), lastTerm, 9, false);
    return new EpochHistory("new", List.of(ancestor), initialSet, List.of(before), restored);
  }

  private static EpochHistory forcedAfter(ReplicaSet before, long lastTerm) {
    return epoch(appointed("a", 3, true), before, lastTerm, false);
  }

  private Predecessor predecessor(EpochHistory epoch) {
    var membership = new FakeReplicator("a").voters("a", "b", "c").membership();
    return Predecessor.of(new LeaderTerm(EPOCH_3 + 1, "a"), observed, epoch, elections, membership);
  }

  @Test
  void namesAPrimaryWhoseRecordWasRolledBack() {
    EpochHistory epoch = forcedAfter(appointed("b", 2, false), EPOCH_2);
    assertEquals(new Predecessor("b", LOST), predecessor(epoch));

    observed = new LeaderTerm(1, "a");
    assertEquals(new Predecessor("b", LOST), predecessor(epoch));

    elections.add(election(EPOCH_2, "b"));
    assertEquals(new Predecessor("b", ""), predecessor(epoch));
  }

  @Test
  void namesTheLeaderAtTheTimeOfARestoreRatherThanOfTheBackup() {
    ReplicaSet voters = ReplicaSet.ofVoters("c", MEMBERS, false, 2);
    assertEquals(
        new Predecessor("b", LOST),
        predecessor(epoch(ReplicaSet.ofVoters("b", MEMBERS, false, 3), voters, 1, true)));
  }

  @Test
  void doesNotGuessAnElectedLeaderThatWasNeverRecorded() {
    assertEquals(
        new Predecessor("", "; the previous leader is unknown"),
        predecessor(forcedAfter(ReplicaSet.ofVoters("a", MEMBERS, false, 1), 2)));
  }

  @Test
  void saysThatUnreachableMembersMayHaveHadALaterLeader() {
    var expected = new Predecessor("a", "; the unreachable members may have had a leader after a");
    assertEquals(expected, predecessor(forcedAfter(appointed("a", 1, false), 1)));
    assertEquals(
        expected, predecessor(forcedAfter(ReplicaSet.ofVoters("b", MEMBERS, false, 1), 1)));
  }

  @Test
  void aLaterChangeWithinTheEpochIgnoresHowTheEpochStarted() {
    elections.add(election(EPOCH_3, "c"));
    assertEquals(
        new Predecessor("c", ""), predecessor(forcedAfter(appointed("b", 2, false), EPOCH_2)));
  }
}
