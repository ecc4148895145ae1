package io.quorate.server.ratis;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a follower applies a write even if no further entry follows it. */
class CommitPropagationIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void followerAppliesACommitWithoutAHeartbeat() throws Exception {
    // The test gives up before a heartbeat can tell the follower the commit index.
    var cluster =
        clusters.start(
            Cluster.named("commit-propagation")
                .inProcess()
                .nodes(1)
                .set("raft.heartbeat_interval", "1m")
                .set("raft.election_timeout_min", "5m")
                .set("raft.election_timeout_max", "10m"));
    var leader = RaftMember.of(cluster.leader());
    var follower = RaftMember.addLearner(cluster, "n2");
    for (var write = 0; write < 10; write++) {
      leader.write().get(10, TimeUnit.SECONDS);
      follower.awaitCaughtUpWith(leader);
    }
  }
}
