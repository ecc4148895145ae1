package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import io.quorate.client.Lease;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a lock holder learns of its lease's expiration, through {@code
 * LeaseKeepAlive.completion()}, before another client can acquire the lock.
 *
 * <p>Each round changes the leader and then pauses the only node that the holder is connected to,
 * while another client waits for the locks. Both clients run in one process, so their timestamps
 * are comparable. A round uses up to 100 leases, and the cluster is left idle for a minute before
 * every second round.
 */
@Tag(Tier.CONSENSUS)
class LockHandoverIT {
  private static final int LEASES = Integer.getInteger("quorate.leases", TestScale.of(100, 1_000));
  private static final int LEASES_PER_ROUND = Math.min(LEASES, 100);
  private static final Duration TTL = Duration.ofSeconds(4);
  private static final Duration IDLE = Duration.ofSeconds(60);
  private static final Bytes NEXT = Bytes.utf8("next");

  private final List<String> violations = new ArrayList<>();
  private int checked;
  private final LongSummaryStatistics margins = new LongSummaryStatistics();

  @Test
  void holderIsNotifiedBeforeAnotherClientAcquiresTheLock() throws Exception {
    Cluster.named("lock-handover").run(this::handOver);
    assertEquals(List.of(), violations, "locks with two holders");
  }

  private void handOver(Cluster cluster) throws Exception {
    for (var round = 0; checked < LEASES; round++) {
      if (round % 2 == 1) {
        Thread.sleep(IDLE);
      }
      handOver(cluster, "lock/" + round + "/");
      TestLog.line(
          "%d leases expired under a new leader, %d locks acquired too early; microseconds from one"
              + " holder to the next: %s",
          checked, violations.size(), margins);
    }
  }

  private void handOver(Cluster cluster, String prefix) {
    var locks = IntStream.range(0, LEASES_PER_ROUND).mapToObj(i -> Bytes.utf8(prefix + i)).toList();
    var leader = cluster.leader();
    var holderNode = cluster.followers().getFirst();
    try (var holder = clientPinnedTo(holderNode)) {
      var notifiedAt = hold(holder, locks);
      replaceLeader(cluster, leader);
      // Pause the only node that the lock holder is connected to. That node may have just become
      // the leader.
      holderNode.pause();
      try {
        var pausedAt = System.nanoTime();
        acquireWhenFree(cluster.client().kv(), locks)
            .forEach(
                (lock, acquiredAt) -> checkOrder(lock, pausedAt, notifiedAt.get(lock), acquiredAt));
      } finally {
        holderNode.resume();
      }
    }
    cluster.awaitAllServing();
    cluster.client().kv().deletePrefix(prefix);
  }

  private static QuorateClient clientPinnedTo(ClusterNode node) {
    return QuorateClient.builder().endpoints(node.address()).discover(false).build();
  }

  /**
   * Acquires the locks and keeps their leases alive. When the holder learns that a lock's lease has
   * expired, the current {@link System#nanoTime} is stored under that lock in the returned map.
   */
  private static Map<Bytes, Long> hold(QuorateClient holder, List<Bytes> locks) {
    var notifiedAt = new ConcurrentHashMap<Bytes, Long>();
    var held = locks.stream().map(lock -> acquire(holder, lock)).toList();
    for (var i = 0; i < locks.size(); i++) {
      var lock = locks.get(i);
      var _ =
          holder
              .leases()
              .autoKeepAlive(held.get(i).join())
              .completion()
              .whenComplete((closed, ended) -> notifiedAt.put(lock, System.nanoTime()));
    }
    return notifiedAt;
  }

  private static CompletableFuture<Lease> acquire(QuorateClient holder, Bytes lock) {
    return holder
        .leases()
        .async()
        .grant(TTL)
        .thenCompose(lease ->
            holder
                .kv()
                .async()
                .put(
                    lock,
                    Bytes.utf8("holder"),
                    PutOptions.defaults().ifAbsent().withLeaseId(lease.id()))
                .thenApply(put -> lease));
  }

  private static void replaceLeader(Cluster cluster, ClusterNode formerLeader) {
    Await.until(
        "a node other than " + formerLeader + " is the leader",
        Cluster.TIMEOUT,
        () -> {
          if (cluster.leader() == formerLeader) {
            cluster.client().admin().stepDown();
          }
          return cluster.leader() != formerLeader;
        },
        cluster::describe);
  }

  /**
   * Acquires each lock as soon as it is free, and returns the time at which each acquisition was
   * confirmed.
   */
  private static Map<Bytes, Long> acquireWhenFree(Kv kv, List<Bytes> locks) {
    var acquiredAt = new ConcurrentHashMap<Bytes, Long>();
    Await.until(
        "the second client acquires all locks",
        Cluster.TIMEOUT,
        () -> {
          var remaining = locks.stream().filter(lock -> !acquiredAt.containsKey(lock)).toList();
          var found = kv.multiGet(remaining).kvs();
          var puts = new ArrayList<CompletableFuture<?>>();
          for (var i = 0; i < remaining.size(); i++) {
            var lock = remaining.get(i);
            if (found.get(i).isEmpty()) {
              puts.add(
                  kv.async()
                      .put(lock, NEXT, PutOptions.defaults().ifAbsent())
                      .thenAccept(put -> acquiredAt.put(lock, System.nanoTime())));
            } else if (found.get(i).get().value().equals(NEXT)) {
              // The key has this client's value, so an earlier put acquired the lock although
              // its response was lost.
              acquiredAt.put(lock, System.nanoTime());
            }
          }
          CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).join();
          return acquiredAt.size() == locks.size();
        },
        () -> acquiredAt.size() + " acquired");
    return acquiredAt;
  }

  private void checkOrder(Bytes lock, long pausedAt, @Nullable Long notifiedAt, long acquiredAt) {
    if (notifiedAt != null && notifiedAt < pausedAt) {
      // Skip this lock. Its lease expired before the node was paused, so the result proves
      // nothing.
      return;
    }
    checked++;
    if (notifiedAt == null) {
      violations.add(lock + ": the holder was never notified");
      return;
    }
    margins.accept((acquiredAt - notifiedAt) / 1_000);
    if (acquiredAt < notifiedAt) {
      violations.add(lock + ": acquired " + (notifiedAt - acquiredAt) / 1_000 + " us too early");
    }
  }
}
