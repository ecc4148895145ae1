package io.quorate.server.raft;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.Concern;
import io.quorate.server.cluster.FakeReplicator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests which commit policy (the rules for committing and acknowledging a write) a node selects in
 * each replication mode.
 */
class CommitPolicyTest {
  private final FakeReplicator raft = new FakeReplicator("a");

  @Test
  void consensusModeCommitsByMajority() {
    raft.members(List.of(peer("a")), List.of());

    assertSame(MajorityCommitPolicy.INSTANCE, selector(Map.of()).get());
  }

  @Test
  void aConfiguredPrimaryHasNoWriteQuorumUntilTheLogRecordsOne() {
    raft.members(List.of(peer("a")), List.of(peer("b"))).lead(1);
    CommitPolicySelector selector = primary();
    assertTrue(selector.get().hasPrimary());
    assertFalse(selector.get().hasRecordedPrimary());
    assertTrue(selector.get().commitsByMajority());

    raft.replicas = new ReplicaSet("a", Set.of("a", "b"), 2, "semi-sync", 1, false);
    assertTrue(selector.get().hasRecordedPrimary());
    assertEquals(2, selector.get().writeQuorum());
    assertEquals(2, selector.get().defaultConcern().getMembers());
  }

  @Test
  void aConfiguredPrimaryIsIgnoredWhileThereAreOtherVoters() {
    raft.members(List.of(peer("a"), peer("b")), List.of());

    assertSame(MajorityCommitPolicy.INSTANCE, primary().get());
  }

  @Test
  void aConfiguredModeDoesNotWeakenAConsensusCluster() {
    raft.members(List.of(peer("a"), peer("b"), peer("c")), List.of()).lead(1);
    var settings = Map.of("replication.mode", "async", "replication.auto_failover", "true");
    assertSame(MajorityCommitPolicy.INSTANCE, selector(settings).get());

    var voters = ReplicaSet.ofVoters("a", Set.of("a", "b", "c"), false, 2);
    var history = new EpochHistory("second", List.of(), voters, List.of(), false);
    raft.origin = new GroupSpec("group", 2, List.of(), history);
    assertSame(MajorityCommitPolicy.INSTANCE, selector(settings).get());
  }

  @Test
  void aRecordedPrimaryOverridesAutomaticFailover() {
    CommitPolicySelector selector = autoFailover("async");
    assertTrue(selector.get().acknowledgesEarly());

    raft.replicas = new ReplicaSet("a", Set.of("a", "b"), 1, "async", 1, false);
    assertFalse(selector.get().acknowledgesEarly());
    assertEquals(Concern.Kind.LOCAL, selector.get().defaultConcern().getKind());
  }

  @Test
  void anElectedLeaderInSyncModeRejectsOnlyClientWritesWithoutItsQuorum() {
    CommitPolicy policy = autoFailover("sync").get();
    raft.caughtUp("b").unresponsive("c");
    assertEquals(2, policy.syncQuorum().members());
    assertEquals(Optional.empty(), policy.writeRejectionReason());

    raft.unresponsive("b");
    assertTrue(policy.writeRejectionReason().isPresent());
    assertEquals(Optional.empty(), policy.primaryBlockedReason());
  }

  /**
   * In this scenario, node "a" was promoted to primary while its replicas "b" and "c" were
   * unavailable.
   */
  @Test
  void reportsWhyWritesBlockWhenAReplacementDiesBeforeStoringTheLargerQuorum() {
    raft.members(List.of(peer("a")), List.of(peer("b"), peer("c2", "c"))).lead(2);
    raft.replicas = new ReplicaSet("a", Set.of("a", "b", "c"), 1, "semi-sync", 1, true);
    raft.unresponsive("b").caughtUp("c2");
    raft.nextReplicas = new ReplicaSet("a", Set.of("a", "b", "c2"), 2, "semi-sync", 1, true);
    CommitPolicy policy = primary().get();
    assertEquals(Optional.empty(), policy.writeRejectionReason());

    raft.unresponsive("c2");
    String reason = policy.writeRejectionReason().orElse("no reason");
    assertTrue(reason.contains("on 2 members, and b, c cannot be reached"), reason);
  }

  private CommitPolicySelector primary() {
    return selector(Map.of("replication.mode", "semi-sync", "replication.role", "primary"));
  }

  private CommitPolicySelector autoFailover(String mode) {
    raft.members(List.of(peer("a"), peer("b"), peer("c")), List.of()).lead(1);
    raft.origin = new GroupSpec("group", 1, List.of(), null, new EffectiveReplicationMode(mode, 1));
    return selector(Map.of());
  }

  private CommitPolicySelector selector(Map<String, String> settings) {
    var peers = new AutoFailoverCommitPolicy.Peers(_ -> false, _ -> true, _ -> true, _ -> true);
    return new CommitPolicySelector(raft, FakeReplicator.config(settings), peers);
  }
}
