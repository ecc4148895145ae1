package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.engine.Engine;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Role;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.impl.VoteFile;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which voters the member "a" uses. It starts with the voters a, b and c, in a committed
 * entry at index 0. Voters are written as a string with one letter each.
 */
@Timeout(60)
@Tag("integration")
class LogConfigurationTest {
  @AutoClose private final StandaloneRaftHost host;
  private final LocalState state;
  private final RatisGroup member;

  LogConfigurationTest(@TempDir Path directory) throws Exception {
    host = new StandaloneRaftHost(directory);
    state = host.state;
    member = host.start(host.voters("a", "b", "c"));
    commit(configuration(1, 0, "abc"));
  }

  @Test
  void adoptsAConfigurationFromTheRequestThatTruncatesItsLog() throws Exception {
    append(SimulatedLeader.placeholder(1, 1));
    append(configuration(2, 1, "abc"), configuration(2, 2, "abcd"));
    assertVotersSurviveARestart("abcd");
  }

  @Test
  void keepsAConfigurationThatFollowsARepeatedRequest() throws Exception {
    append(SimulatedLeader.placeholder(1, 1), configuration(1, 2, "abcd"));
    append(SimulatedLeader.placeholder(1, 1));
    assertVotersSurviveARestart("abcd");
  }

  @Test
  void returnsToAnUncommittedConfigurationWhenALaterOneIsTruncated() throws Exception {
    append(configuration(1, 1, "abcd"), configuration(1, 2, "abcde"));
    append(SimulatedLeader.placeholder(2, 2));
    assertVotersSurviveARestart("abcd");
  }

  @Test
  void returnsToTheConfigurationOfItsStateWhenTheLogHasNoOther() throws Exception {
    commit(configuration(1, 1, "abcd"));
    assertEquals(1, state.query(Engine::flush).orElseThrow().index());
    member.division().stop();
    OfflineLogEditor.discard(member.division().directory().log());
    member.division().start();
    assertVoters("abcd");

    append(configuration(1, 2, "abcde"));
    append(SimulatedLeader.placeholder(2, 2));
    assertVotersSurviveARestart("abcd");
  }

  @Test
  void ignoresTheConfigurationsOfAnEarlierTerm() throws Exception {
    append(configuration(2, 1, "abcd"));
    var deposed = host.leader("c", 1);
    assertEquals(
        InstallSnapshotResult.NOT_LEADER,
        deposed.notifySnapshot(1, RaftPeerConverter.of(peers("ac"), List.of())));
    deposed.append(List.of(configuration(1, 1, "ac")));
    assertEquals(AppendResult.NOT_LEADER, deposed.reply().getResult());
    assertVotersSurviveARestart("abcd");
  }

  @Test
  void doesNotStoreTheConfigurationOfASnapshotNotice() throws Exception {
    append(SimulatedLeader.placeholder(2, 1));
    var _ = host.leader("c", 1).notifySnapshot(2, RaftPeerConverter.of(peers("ac"), List.of()));
    commit(SimulatedLeader.placeholder(2, 1));
    assertVotersSurviveARestart("abc");
  }

  @Test
  void votesForAnUnknownCandidateOnlyIfItsLogIsNewer() {
    var unknown = host.leader("d", 2);
    assertFalse(unknown.requestVote(1, 0));
    assertEquals(1, member.currentTerm());
    assertTrue(unknown.requestVote(1, 1));
    assertVoters("abc");
  }

  @Test
  void usesTheInitialVotersOfAnEpochUntilItHasAConfigurationOfThatEpoch() throws Exception {
    GroupSpec next =
        nextEpoch(new ReplicaSet("b", Set.of("a", "b"), 1, "async", 1, false, 2, false), "abc");
    assertTrue(member.epochs().seal());
    member.epochs().continueIn(next);
    assertVoters("b");

    var primary = host.leader("b", next.termBefore() + 1);
    primary.append(1, List.of(configuration(1, 1, "a")));
    assertEquals(AppendResult.SUCCESS, primary.reply().getResult());
    assertVotersSurviveARestart("b");

    append(configuration(next.termBefore() + 1, 2, "bc"));
    assertVoters("bc");
  }

  @Test
  void doesNotElectItselfInAnEpochWhoseOtherInitialVotersHaveBeenRemoved() throws Exception {
    member.division().stop();
    member
        .division()
        .setOrigin(nextEpoch(ReplicaSet.ofVoters("b", Set.of("a", "b", "c"), false, 2), "ade"));
    member.division().start();

    var info = Objects.requireNonNull(member.division().current()).getInfo();
    await()
        .until(() ->
            info.isLeader()
                || VoteFile.isStuckCandidate(Objects.requireNonNull(member.division().current())));
    assertEquals(1, info.getCurrentTerm());
  }

  private GroupSpec nextEpoch(ReplicaSet initialSet, String members) {
    GroupSpec first = GroupSpec.bootstrap(member.groupId(), peers(members));
    var ancestor = new EpochHistory.Ancestor(first.epochId(), 1, 1, 1, false);
    var history = new EpochHistory("next", List.of(ancestor), initialSet, List.of());
    return new GroupSpec(first.groupId(), 2, first.peers(), history).withInitialVoters();
  }

  @Test
  void rebuildsAWrongConfigurationInsteadOfCampaigning() throws Exception {
    append(configuration(1, 1, "a"));
    appendUnnoticed(configuration(1, 2, "ab"));
    assertVoters("a");

    member.electionControl().start(1);

    assertEquals(Role.FOLLOWER, member.leadership().role());
    assertEquals(1, member.currentTerm());
    assertVoters("ab");
    assertTrue(member.recoveryReason().orElseThrow().contains("has rebuilt it"));
    member.division().runSelfCheck();
    assertEquals(Optional.empty(), member.recoveryReason());
    assertEquals(1, member.selfCheck().failureCount());
  }

  @Test
  void theSupervisorMakesALeaderWithAWrongConfigurationStepDown() throws Exception {
    append(configuration(1, 1, "a"));
    member.electionControl().start(1);
    await().until(() -> member.leadership().ready());
    appendUnnoticed(configuration(2, 3, "ab"));

    try (var _ = new RaftMemberSupervisor(member, state, () -> true, () -> {})) {
      await().until(() -> member.leadership().role() == Role.FOLLOWER);
      assertVoters("ab");
    }
  }

  @Test
  void votesAndAppendsButDoesNotCampaignWhileItsLogDoesNotMatchItsState() throws Exception {
    append(SimulatedLeader.placeholder(1, 1));
    state.query(engine -> engine).orElseThrow().advance(2, 1);

    member.electionControl().start(1);
    assertEquals(1, member.currentTerm());
    member.division().runSelfCheck();
    assertTrue(
        member.recoveryReason().orElseThrow().contains("does not match its state at index 1"));

    append(SimulatedLeader.placeholder(1, 2));
    var candidate = host.leader("c", 2);
    assertTrue(candidate.requestVote(1, 2));
  }

  /** Simulates a bug, by appending an entry without updating the configuration. */
  private void appendUnnoticed(LogEntryProto entry) {
    Objects.requireNonNull(member.division().current()).getRaftLog().appendEntry(entry).join();
  }

  private void assertVotersSurviveARestart(String expected) throws IOException {
    assertVoters(expected);
    member.division().runSelfCheck();
    assertEquals(0, member.selfCheck().failureCount());
    member.division().stop();
    member.division().start();
    assertVoters(expected);
  }

  private void assertVoters(String expected) {
    assertEquals(expected, String.join("", member.membership().allVoters().sorted().toList()));
  }

  private void commit(LogEntryProto entry) throws InterruptedException {
    send(entry.getIndex(), entry);
    await().until(() -> state.applied().index() == entry.getIndex());
  }

  private void append(LogEntryProto... entries) throws InterruptedException {
    send(-1, entries);
  }

  /** Sends entries that follow one of term 1, as the leader "b" of their own term. */
  private void send(long commitIndex, LogEntryProto... entries) throws InterruptedException {
    var leader = host.leader("b", entries[0].getTerm());
    leader.commit(commitIndex);
    leader.append(1, List.of(entries));
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    member.division().runSelfCheck();
  }

  private LogEntryProto configuration(long term, long index, String voters) {
    var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    RaftPeerConverter.of(peers(voters), List.of())
        .forEach(peer -> entry.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto()));
    return entry.build();
  }

  private List<PeerAddress> peers(String ids) {
    return ids.chars().mapToObj(Character::toString).map(host::peer).toList();
  }
}
