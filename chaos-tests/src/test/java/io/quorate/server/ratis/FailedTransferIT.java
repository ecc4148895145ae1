package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a leadership transfer whose target does not become the leader. */
class FailedTransferIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void theFormerLeaderFollowsAnotherVoterThatWinsTheElection() throws Exception {
    var cluster = clusters.start(Cluster.named("failed-transfer").inProcess());
    var leader = RaftMember.of(cluster.leader());
    var target = RaftMember.of(cluster.followers().getFirst());
    var winner = RaftMember.of(cluster.followers().getLast());
    cluster.network().link(leader.name(), target.name()).hold();
    var transfer = leader.group().transferLeadership(target.group().self(), Duration.ofMinutes(5));
    var division = leader.division();
    var heldLock = transfer.handle((_, _) -> Thread.holdsLock(division));

    winner.awaitCaughtUpWith(leader);
    assertTrue(winner.group().electionControl().start(leader.group().currentTerm()));
    await().until(heldLock::isDone);
    assertFalse(heldLock.join());
    assertTrue(transfer.isCompletedExceptionally());

    cluster.network().heal();
    cluster.client().kv().put("key", "value");
    leader.awaitCaughtUpWith(winner);
  }
}
