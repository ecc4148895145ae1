package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.NodeStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Partitions the leader from both followers while clients can still reach it. */
class IsolatedLeaderIT {
  /**
   * The timeout for calls to the partitioned leader. The timeout is short so that a call that hangs
   * cannot be mistaken for a prompt rejection.
   */
  private static final Duration CALL_TIMEOUT = Duration.ofMillis(100);

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  @Test
  void rejectsWritesAndLinearizableReadsAndReportsStalenessOfEventualReads() throws Exception {
    Cluster.named("isolated-leader").inProcess().run(this::isolate);
  }

  private void isolate(Cluster cluster) {
    var old = cluster.leader();
    cluster.client().kv().put("key", "before");
    assertEquals(
        "before",
        old.direct().get("key", Consistency.LINEARIZABLE, Cluster.TIMEOUT).value().orElseThrow());

    for (var follower : cluster.followers()) {
      cluster.network().link(old.name(), follower.name()).drop();
      cluster.network().link(follower.name(), old.name()).drop();
    }
    var partitionedAt = System.nanoTime();
    // Linearizable reads fail as soon as the partition starts, because the leader must confirm its
    // leadership with a majority for each read.
    assertThrows(StatusRuntimeException.class, () -> read(old, Consistency.LINEARIZABLE));
    assertThrows(StatusRuntimeException.class, () -> old.direct().put("key", "lost", CALL_TIMEOUT));
    awaitRejection(
        cluster, "writes", partitionedAt, () -> old.direct().put("key", "lost", CALL_TIMEOUT));
    awaitRejection(
        cluster, "linearizable reads", partitionedAt, () -> read(old, Consistency.LINEARIZABLE));

    Await.until(
        old + " steps down",
        Cluster.TIMEOUT,
        () -> cluster.status(old).role() != NodeStatus.Role.LEADER,
        cluster::describe);
    Await.until(
        "the majority elects a new leader",
        Cluster.TIMEOUT,
        () -> cluster.readyLeader().filter(leader -> leader != old).isPresent(),
        cluster::describe);
    cluster.client().kv().put("key", "after");

    assertThrows(StatusRuntimeException.class, () -> read(old, Consistency.LINEARIZABLE));
    var partitionMs = (System.nanoTime() - partitionedAt) / 1_000_000;
    var stale = old.direct().get("key", Consistency.EVENTUAL, Cluster.TIMEOUT);
    TestLog.line("response header from the isolated node: %s", stale.header());
    assertEquals(
        "before", stale.value().orElseThrow(), "the isolated node should return its stale value");
    assertEquals("local", stale.header().getMethod());
    var bound = stale.header().getStalenessMs();
    assertTrue(
        bound == -1 || bound >= partitionMs,
        () -> "reported staleness is " + bound + " ms after a partition of " + partitionMs + " ms");
    assertNotEquals("leader", stale.header().getRole());

    cluster.network().heal();
    Await.until(
        "the former leader catches up",
        Cluster.TIMEOUT,
        () ->
            "after"
                .equals(
                    old.direct()
                        .get("key", Consistency.LINEARIZABLE, Duration.ofSeconds(1))
                        .value()
                        .orElse("")),
        cluster::describe);
  }

  /**
   * Waits until the partitioned leader rejects the call with the outcome {@code NOT_APPLIED}. This
   * must happen within one election timeout of the partition. A call that times out does not count
   * as a rejection.
   */
  private static void awaitRejection(
      Cluster cluster, String requestKind, long partitionedAt, Runnable call) {
    Await.until(
        requestKind + " are rejected",
        ELECTION_TIMEOUT.minusNanos(System.nanoTime() - partitionedAt),
        () -> {
          var error =
              GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call::run))
                  .error();
          return error.getOutcome() == Outcome.NOT_APPLIED;
        },
        cluster::describe);
    TestLog.line(
        "%s were rejected %d ms after the partition, election timeout %d ms",
        requestKind, (System.nanoTime() - partitionedAt) / 1_000_000, ELECTION_TIMEOUT.toMillis());
  }

  private static String read(ClusterNode node, Consistency consistency) {
    return node.direct().get("key", consistency, CALL_TIMEOUT).value().orElse("");
  }
}
