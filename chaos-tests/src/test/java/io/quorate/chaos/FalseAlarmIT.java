package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Election;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests false failure detection. A firewall refuses the followers' connections to the leader's gRPC
 * port, so the leader's process appears dead although it is still running as the leader.
 */
@Tag(Tier.SERIAL)
class FalseAlarmIT {
  private static final Duration FAULT_DURATION = Duration.ofSeconds(7);

  /** The interval at which each follower may start an early election against one process. */
  private static final Duration ELECTION_INTERVAL = Duration.ofSeconds(3);

  /**
   * The maximum increase in the Raft term per interval. Each of the two followers may lose an
   * election because its log is behind, after which the leader is elected again in another term.
   */
  private static final int TERMS_PER_INTERVAL = 4;

  @Test
  void oneFalseAlarmStartsNoElectionAndManyLoseNoWrites() throws Exception {
    Privileged.require(
        "a firewall that refuses connections", FaultInjectionPrivileges.missingForNetworks());
    try (var network = VirtualNetwork.create()) {
      Cluster.named("false-alarm")
          .preset("lan")
          .site(network)
          .run(cluster -> {
            blockOneFollower(cluster, network);
            blockAllFollowers(cluster, network);
          });
    }
  }

  private static void blockOneFollower(Cluster cluster, VirtualNetwork network) {
    var leader = cluster.leader();
    var blocked = cluster.followers().getFirst();
    var term = cluster.status(leader).raft().term();
    try (var load = BackgroundWriters.start(cluster.client(), 4)) {
      load.awaitAcknowledged(50);
      network.reject(blocked, leader, leader.port());
      Await.during(
          leader + " remains the leader in term " + term,
          FAULT_DURATION,
          () -> cluster.status(leader).raft().term() == term,
          cluster::describe);
      assertEquals(leader, cluster.leader());
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
    } finally {
      network.heal();
    }
  }

  private static void blockAllFollowers(Cluster cluster, VirtualNetwork network) {
    var leader = cluster.leader();
    var term = cluster.status(leader).raft().term();
    try (var load = BackgroundWriters.start(cluster.client(), 4)) {
      load.awaitAcknowledged(50);
      var began = System.nanoTime();
      // Leave the followers connected to each other. They start an election before the election
      // timeout only after telling each other that the leader appears to be dead.
      for (var follower : cluster.followers()) {
        network.reject(follower, leader, leader.port());
      }
      Await.until(
          "the false alarm triggers an election",
          Cluster.TIMEOUT,
          () -> cluster.status(cluster.leader()).raft().term() > term,
          cluster::describe);
      var end = System.nanoTime() + FAULT_DURATION.toNanos();
      while (System.nanoTime() < end) {
        load.awaitAcknowledged(20);
      }
      var terms = cluster.status(cluster.leader()).raft().term() - term;
      TestLog.line(
          "all followers' connections refused for %d s: %d new terms",
          FAULT_DURATION.toSeconds(), terms);
      var intervals = (System.nanoTime() - began) / ELECTION_INTERVAL.toNanos() + 1;
      assertTrue(terms <= intervals * TERMS_PER_INTERVAL, () -> "too many new terms: " + terms);
      network.heal();
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
      for (var election : cluster.client().admin().elections((int) terms + 1)) {
        assertFalse(
            election.reported() && election.kind().equals(Optional.of(Election.Kind.PROCESS_EXIT)),
            () -> "a leader that sent a report is recorded as dead: " + election.cause());
      }
    } finally {
      network.heal();
    }
  }
}
