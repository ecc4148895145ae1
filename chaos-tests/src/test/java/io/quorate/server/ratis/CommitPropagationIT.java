package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that replication does not wait for heartbeats. Each test gives up before one is due. */
class CommitPropagationIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  private RaftMember leader;
  private ClusterNode learner;

  @BeforeEach
  void startLeader() {
    var cluster =
        clusters.start(
            Cluster.named("commit-propagation")
                .inProcess()
                .nodes(1)
                .set("raft.heartbeat_interval", "1m")
                .set("raft.election_timeout_min", "5m")
                .set("raft.election_timeout_max", "10m"));
    leader = RaftMember.of(cluster.leader());
    learner = cluster.addNode("n2", "node.role=learner");
  }

  @Test
  void followerAppliesACommitWithoutAHeartbeat() throws Exception {
    var follower = startLearner();
    for (var write = 0; write < 10; write++) {
      leader.write().get(10, TimeUnit.SECONDS);
      follower.awaitCaughtUpWith(leader);
    }
  }

  @Test
  void leaderRetriesAnUnreachableFollowerWithoutAHeartbeat() throws Exception {
    startLearner();
    learner.terminate();
    for (var write = 0; write < 20; write++) {
      leader.write().get(10, TimeUnit.SECONDS);
    }
    startLearner();
  }

  /**
   * Writes until the learner has caught up. The leader's first request can precede the opening of
   * the learner's port, and only another entry or a heartbeat follows a failed request.
   */
  private RaftMember startLearner() {
    long index = leader.lastIndex();
    learner.start();
    var follower = RaftMember.of(learner);
    await().until(() -> leader.write().get() != null && follower.appliedIndex() > index);
    return follower;
  }
}
