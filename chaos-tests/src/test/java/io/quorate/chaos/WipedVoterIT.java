package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.ReadPreference;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node that has lost its disk does not vote for a candidate with missing data. The
 * candidate lacks a write that the wiped node had acknowledged, so electing it would lose that
 * write.
 */
class WipedVoterIT {
  /**
   * How long the test verifies that no leader is elected. This period spans several election
   * timeouts.
   */
  private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(8);

  @Test
  void wipedNodeCannotElectALeaderThatLacksAnAcknowledgedWrite() throws Exception {
    Cluster.named("wiped-voter").inProcess().run(this::wipeOneWhileAnotherLags);
  }

  private void wipeOneWhileAnotherLags(Cluster cluster) {
    var leader = cluster.leader();
    var wiped = cluster.followers().getFirst();
    var lagging = cluster.followers().getLast();
    var oldId = cluster.status(wiped).id();

    cluster.network().link(leader.name(), lagging.name()).drop();
    leader.client().kv().put("precious", "acknowledged");
    wiped.kill();
    wiped.wipe();
    leader.kill();
    wiped.start();
    cluster.network().heal();

    // Neither running node may become the leader, because one never received the acknowledged
    // write and the other lost it when its disk was wiped.
    Await.during(
        "no leader without the acknowledged write",
        OBSERVATION_PERIOD,
        () -> cluster.readyLeader().isEmpty(),
        cluster::describe);

    leader.start();
    cluster.awaitWritable(Cluster.TIMEOUT);
    cluster.awaitAllServing();
    assertNotEquals(oldId, cluster.status(wiped).id());
    var kv = cluster.client().kv();
    assertEquals("acknowledged", kv.get("precious").valueString().orElse("lost"));
    assertEquals(
        "acknowledged",
        kv.withReadPreference(ReadPreference.SECONDARY)
            .get("precious")
            .valueString()
            .orElse("lost"));
  }
}
