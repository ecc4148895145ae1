package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Election;
import io.quorate.client.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the downtime in the election history with two bounds that also hold on a busy machine.
 * An outage is no longer than the gap between two acknowledged writes, and lasts at least from the
 * fault until the last poll that finds no new leader.
 */
@Tag(Tier.SERIAL)
class ReportedDowntimeIT {
  @Test
  void downtimeMatchesWhatAWriterMeasures() throws Exception {
    Cluster.named("reported-downtime")
        .set("raft.election_timeout_min", "1s")
        .set("raft.election_timeout_max", "1500ms")
        .run(ReportedDowntimeIT::injectFaults);
  }

  @Test
  void aSwitchoverLastsUntilAReplicaFollowsTheNewPrimary() throws Exception {
    var maxTerm = new AtomicLong(Long.MAX_VALUE);
    Cluster.named("reported-switchover")
        .inProcess()
        .nodes(2)
        .primary("semi-sync")
        .beforeStart(
            RaftFilter.accepting(request ->
                !(request instanceof AppendEntriesRequestProto append)
                    || append.getLeaderTerm() <= maxTerm.get()))
        .run(cluster -> switchOver(cluster, maxTerm));
  }

  private static void switchOver(Cluster cluster, AtomicLong maxTerm) {
    var old = cluster.node("n1");
    var heldUntil = new AtomicLong();
    var start = new CompletableFuture<String>();
    var promotion = start.thenApplyAsync(old.newClient().replication()::promote);
    compare(
        cluster,
        "switchover",
        () -> {
          maxTerm.set(old.status().raft().term());
          start.complete("n2");
          Await.until(
              "the primary is sealed",
              Cluster.TIMEOUT,
              () -> !old.status().raft().leaderReady(),
              cluster::describe);
          heldUntil.set(System.nanoTime() + Duration.ofSeconds(1).toNanos());
        },
        () -> {
          if (System.nanoTime() - heldUntil.get() > 0) maxTerm.set(Long.MAX_VALUE);
        });
    assertTrue(promotion.join().done());
  }

  private static void injectFaults(Cluster cluster) {
    var frozen = cluster.leader();
    compare(cluster, "freeze", frozen::pause, () -> {});
    frozen.resume();
    cluster.awaitAllServing();

    compare(cluster, "kill", cluster.leader()::kill, () -> {});

    var leader = cluster.leader();
    var follower = cluster.followers().stream().filter(ClusterNode::isUp).findAny().orElseThrow();
    compare(
        cluster,
        "lost majority",
        follower::pause,
        () -> {
          if (follower.isPaused() && leader.status().role() != NodeStatus.Role.LEADER) {
            follower.resume();
          }
        });
    cluster.checkSafetyOnly();
  }

  /** Injects a fault, and calls {@code repair} repeatedly until there is a new leader. */
  private static void compare(Cluster cluster, String name, Runnable fault, Runnable repair) {
    var kv = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    var term = cluster.leader().status().raft().term();
    var _ = awaitElections(cluster, 0, term);
    kv.put("key", "opens the session");
    var lastWrite = System.nanoTime();
    kv.put("key", "before");
    fault.run();
    var injected = System.nanoTime();
    var stillDown = new AtomicLong(injected);

    Await.until(
        "a new leader is ready",
        Cluster.TIMEOUT,
        () -> {
          var now = System.nanoTime();
          var ready =
              cluster.nodes().stream()
                  .filter(ClusterNode::isUp)
                  .map(node -> node.status().raft())
                  .anyMatch(raft -> raft.term() > term && raft.leaderReady());
          if (!ready) {
            stillDown.set(now);
            repair.run();
          }
          return ready;
        },
        cluster::describe);
    var newTerm = kv.put("key", "after").write().token().term();
    var maxMs = (System.nanoTime() - lastWrite) / 1_000_000;
    var minMs = (stillDown.get() - injected) / 1_000_000;

    var elections = awaitElections(cluster, term, newTerm);
    var reportedMs =
        elections.stream()
            .flatMap(election -> election.timing().unavailable().stream())
            .mapToLong(Duration::toMillis)
            .sum();
    var result =
        "%s: reported %d ms, measured %d to %d ms".formatted(name, reportedMs, minMs, maxMs);
    TestLog.line("%s", result);
    assertTrue(
        reportedMs >= minMs - toleranceMs(minMs) && reportedMs <= maxMs + toleranceMs(maxMs),
        () -> result + "; " + elections);
  }

  private static long toleranceMs(long ms) {
    return Math.max(100, ms / 10);
  }

  private static List<Election> awaitElections(Cluster cluster, long afterTerm, long lastTerm) {
    return Await.value(
            "the election in term " + lastTerm + " is recorded",
            Cluster.TIMEOUT,
            () ->
                Optional.of(cluster.client().admin().elections(100))
                    .filter(all -> all.stream().anyMatch(it -> it.term() == lastTerm)),
            cluster::describe)
        .stream()
        .filter(it -> it.term() > afterTerm && it.term() <= lastTerm)
        .toList();
  }
}
