package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.WallClockSkew;
import io.quorate.client.Lease;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * Moves the leader's wall clock two days ahead, past every TTL, and checks that no lease or session
 * expires.
 */
class WallClockJumpIT {
  private static final Duration JUMP = Duration.ofDays(2);
  private static final Duration TTL = Duration.ofMinutes(10);

  /**
   * How long to observe the cluster after each clock jump, measured by the timestamps of log
   * entries. This gives a lease or session time to expire prematurely if there is a bug.
   */
  private static final long OBSERVATION_MS = 1_500;

  private static final Path DIRECTORY = Path.of("target", "chaos", "clock");

  /** The lease and the session that must survive every clock jump. */
  private record LeaseAndSession(
      Lease lease, QuorateClient idleClient, long sessionId, long grantedAt) {}

  @Test
  void expiresNoLeaseAndNoSession() throws Exception {
    Privileged.require("a wrong wall clock", FaultInjectionPrivileges.missingForClocks());
    var clock = WallClockSkew.compile(DIRECTORY);
    Cluster.named("wall-clock")
        .environment(clock::environment)
        .run(cluster -> jump(cluster, clock));
  }

  private void jump(Cluster cluster, WallClockSkew clock) {
    try (var idleClient = cluster.clientBuilder().build()) {
      jump(cluster, clock, idleClient);
    }
  }

  private void jump(Cluster cluster, WallClockSkew clock, QuorateClient idleClient) {
    var lease = cluster.client().leases().grant(TTL);
    var put = idleClient.kv().put("bound", "1", PutOptions.defaults().withLeaseId(lease.id()));
    var sessionId = put.write().operationId().sessionId();
    var state = new LeaseAndSession(lease, idleClient, sessionId, System.nanoTime());

    var skewed = cluster.leader();
    clock.set(skewed, JUMP);
    assertNothingExpires(cluster, state, "the leader's clock jumped ahead");

    var other = cluster.followers().getFirst();
    makeLeader(cluster, other);
    assertNothingExpires(
        cluster, state, "leadership moved away from the node with the wrong clock");

    makeLeader(cluster, skewed);
    assertNothingExpires(cluster, state, "leadership moved to the node with the wrong clock");

    clock.set(skewed, Duration.ZERO);
    assertNothingExpires(cluster, state, "the clock jumped back");
  }

  // Transfers leadership to the given node by name, because the cluster might not choose a node
  // with a wrong clock on its own.
  private void makeLeader(Cluster cluster, ClusterNode target) {
    Await.until(
        target + " is the leader",
        Cluster.TIMEOUT,
        () -> {
          if (cluster.leader() != target) {
            cluster.client().admin().transferLeadership(target.name(), Duration.ofSeconds(5));
          }
          return cluster.leader() == target;
        },
        cluster::describe);
  }

  private void assertNothingExpires(Cluster cluster, LeaseAndSession state, String when) {
    var start = System.nanoTime();
    var initialTime =
        cluster
            .status(cluster.leader())
            .storage()
            .clusterTime()
            .orElse(Instant.EPOCH)
            .toEpochMilli();
    Await.until(
        "cluster time advances after " + when,
        Cluster.TIMEOUT,
        () -> {
          cluster.client().kv().put("noise", "x");
          return cluster
                      .status(cluster.leader())
                      .storage()
                      .clusterTime()
                      .orElse(Instant.EPOCH)
                      .toEpochMilli()
                  - initialTime
              >= OBSERVATION_MS;
        },
        cluster::describe);
    var passed =
        cluster
                .status(cluster.leader())
                .storage()
                .clusterTime()
                .orElse(Instant.EPOCH)
                .toEpochMilli()
            - initialTime;
    var real = (System.nanoTime() - start) / 1_000_000;
    TestLog.line("%s: cluster time advanced %d ms in %d ms", when, passed, real);
    assertTrue(passed < real * 1.2 + 1_000, "cluster time jumped by " + passed + " ms");

    var kept = cluster.client().leases().get(state.lease().id()).orElseThrow();
    var age = Duration.ofNanos(System.nanoTime() - state.grantedAt());
    assertTrue(
        kept.lease().remaining().compareTo(TTL.minus(age.multipliedBy(2)).minusSeconds(2)) > 0,
        () -> when + ": the lease has only " + kept.lease().remaining() + " left after " + age);
    assertEquals("1", cluster.client().kv().get("bound").valueString().orElse("expired"));
    var put = state.idleClient().kv().put("session", when);
    assertEquals(
        state.sessionId(),
        put.write().operationId().sessionId(),
        "the session should not have expired");
  }
}
