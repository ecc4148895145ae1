package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the leader's log appender does not spin while a follower is down. */
class SilentFollowerIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void appenderSleepsWhenThereIsNothingToSend() {
    var cluster =
        clusters.start(
            Cluster.named("silent-follower")
                .inProcess()
                .nodes(1)
                .set("raft.heartbeat_interval", "1s")
                .set("raft.election_timeout_min", "3s")
                .set("raft.election_timeout_max", "6s"));
    var leader = RaftMember.of(cluster.leader());
    RaftMember.addLearner(cluster, "n2").awaitCaughtUpWith(leader);
    cluster.stop("n2");
    var appender =
        Thread.getAllStackTraces().keySet().stream()
            .filter(leader::isAppender)
            .findFirst()
            .orElseThrow();
    // Watch the leader for three heartbeat intervals, so that the check includes the first failed
    // heartbeat.
    await()
        .during(Duration.ofSeconds(3))
        .pollInterval(Duration.ofMillis(100))
        .until(() -> appender.getState() == Thread.State.TIMED_WAITING);
  }
}
