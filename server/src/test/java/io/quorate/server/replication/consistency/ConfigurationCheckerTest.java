package io.quorate.server.replication.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cluster.AppliedConfiguration;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.MemberIssue;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the leader a, which has applied a configuration at index 10, and the member b. */
class ConfigurationCheckerTest {
  private final FakeReplicator raft =
      new FakeReplicator("a").voters("a", "b", "c").lead(5).caughtUp("b", "c");
  private final Engine leader;
  private final Engine member;
  private final ConfigurationChecker leaderChecker;
  private final ConfigurationChecker memberChecker;

  ConfigurationCheckerTest(@TempDir Path directory) {
    leader = Engine.open(directory.resolve("a"), StoreOptions.SMALL);
    member = Engine.open(directory.resolve("b"), StoreOptions.SMALL);
    leaderChecker = checker(raft, leader);
    memberChecker = checker(new FakeReplicator("b"), member);
    configure(leader, 5, 10, "abc");
  }

  @AfterEach
  void close() {
    leader.close();
    member.close();
  }

  @Test
  void aLaggingMemberDoesNotDiffer() {
    leader.advance(5, 20);
    assertReportFinds();
    configure(member, 5, 3, "ab");
    member.advance(5, 9);
    assertReportFinds();
    configure(member, 5, 10, "abc");
    assertReportFinds();
  }

  @Test
  void aMemberThatSkippedAConfigurationDiffersUntilItAppliesTheNext() {
    configure(member, 5, 3, "ab");
    member.advance(5, 10);
    assertReportFinds("b");
    configure(leader, 5, 11, "abcd");
    configure(member, 5, 11, "abcd");
    assertReportFinds();
  }

  @Test
  void aMemberWithoutAConfigurationDiffers() {
    member.advance(5, 10);
    assertReportFinds("b");
  }

  @Test
  void aNewerConfigurationDiffersOnlyOnceTheLeaderHasSkippedIt() {
    configure(member, 5, 11, "abcd");
    assertReportFinds();
    leader.advance(5, 11);
    assertReportFinds("b");
  }

  @Test
  void aReportFromAnotherEpochIsIgnored() {
    configure(member, 5, 10, "abc");
    member.advance(5, 20);
    configure(leader, TermHistory.TERMS_PER_EPOCH + 1, 15, "a");
    assertReportFinds();
  }

  @Test
  void aMismatchCountsOnlyForAResponsiveMemberInTheSameTerm() {
    configure(member, 5, 10, "ab");
    assertReportFinds("b");
    raft.unresponsive("b");
    assertMismatches();
    raft.caughtUp("b");
    assertMismatches("b");
    raft.follow("c", 6);
    assertReportFinds();
    raft.lead(7);
    assertMismatches();
    assertReportFinds("b");
    raft.voters("a", "c");
    assertMismatches();
    assertReportFinds();
  }

  private void assertReportFinds(String... members) {
    leaderChecker.onReport("b", memberChecker.report().orElseThrow());
    assertMismatches(members);
  }

  private void assertMismatches(String... members) {
    assertEquals(
        List.of(members), leaderChecker.mismatches().stream().map(MemberIssue::getPeerId).toList());
  }

  private static ConfigurationChecker checker(FakeReplicator replicator, Engine engine) {
    var state = new LocalState(Runnable::run);
    state.onOpened(engine);
    return new ConfigurationChecker(replicator, state);
  }

  private static void configure(Engine engine, long term, long index, String members) {
    engine.configure(new AppliedConfiguration(new TermIndex(term, index), Bytes.utf8(members)));
  }
}
