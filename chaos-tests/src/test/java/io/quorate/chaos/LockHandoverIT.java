package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import io.quorate.client.Lease;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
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
 * Another node begins to lead, holders of locks are cut off, others wait for the locks: each holder
 * is told by {@code LeaseKeepAlive.ended()} before anybody else can have its lock. One process and
 * one clock see it all. Every second round of 100 leases follows a minute without writes.
 */
@Tag(Tier.CONSENSUS)
class LockHandoverIT {
  private static final int LEASES = Integer.getInteger("quorate.leases", Scale.of(100, 1_000));
  private static final int AT_ONCE = Math.min(LEASES, 100);
  private static final Duration TTL = Duration.ofSeconds(4);
  private static final Duration IDLE = Duration.ofSeconds(60);
  private static final Bytes NEXT = Bytes.utf8("next");

  private final List<String> early = new ArrayList<>();
  private int judged;
  private final LongSummaryStatistics margins = new LongSummaryStatistics();

  @Test
  void theHolderIsToldBeforeAnybodyElseHasTheLock() throws Exception {
    Cluster.named("lock-handover").run(this::handOver);
    assertEquals(List.of(), early, "locks with two holders");
  }

  private void handOver(Cluster cluster) throws Exception {
    for (var round = 0; judged < LEASES; round++) {
      if (round % 2 == 1) {
        Thread.sleep(IDLE);
      }
      handOver(cluster, "lock/" + round + "/");
      Report.line(
          "%d leases ended under another leader, %d taken too early; us from one holder to the"
              + " next: %s",
          judged, early.size(), margins);
    }
  }

  private void handOver(Cluster cluster, String prefix) {
    var locks = IntStream.range(0, AT_ONCE).mapToObj(i -> Bytes.utf8(prefix + i)).toList();
    var leader = cluster.leader();
    var island = cluster.followers().getFirst();
    try (var holder = onlyAt(island)) {
      var told = hold(holder, locks);
      lead(cluster, leader);
      island.pause(); // which may be the one that leads now
      try {
        var cut = System.nanoTime();
        take(cluster.client().kv(), locks)
            .forEach((lock, taken) -> judge(lock, cut, told.get(lock), taken));
      } finally {
        island.resume();
      }
    }
    cluster.awaitAllServing();
    cluster.client().kv().deletePrefix(prefix);
  }

  private static QuorateClient onlyAt(ClusterNode node) {
    return QuorateClient.builder().endpoints(node.address()).discover(false).build();
  }

  /** When each holder was told that its lease ended, by {@link System#nanoTime}. */
  private static Map<Bytes, Long> hold(QuorateClient holder, List<Bytes> locks) {
    var told = new ConcurrentHashMap<Bytes, Long>();
    var held = locks.stream().map(lock -> acquire(holder, lock)).toList();
    for (var i = 0; i < locks.size(); i++) {
      var lock = locks.get(i);
      var _ =
          holder
              .leases()
              .autoKeepAlive(held.get(i).join())
              .ended()
              .whenComplete((closed, ended) -> told.put(lock, System.nanoTime()));
    }
    return told;
  }

  private static CompletableFuture<Lease> acquire(QuorateClient holder, Bytes lock) {
    return holder
        .leases()
        .async()
        .grant(TTL)
        .thenCompose(
            lease ->
                holder
                    .kv()
                    .async()
                    .put(
                        lock,
                        Bytes.utf8("holder"),
                        PutOptions.defaults().ifAbsent().withLease(lease.id()))
                    .thenApply(put -> lease));
  }

  private static void lead(Cluster cluster, ClusterNode than) {
    Await.until(
        "another node than " + than + " leads",
        Cluster.SOON,
        () -> {
          if (cluster.leader() == than) {
            cluster.client().admin().stepDown();
          }
          return cluster.leader() != than;
        },
        cluster::describe);
  }

  /** Takes each lock as soon as it is free, and answers when the new holder knew. */
  private static Map<Bytes, Long> take(Kv kv, List<Bytes> locks) {
    var taken = new ConcurrentHashMap<Bytes, Long>();
    Await.until(
        "all locks are taken over",
        Cluster.SOON,
        () -> {
          var left = locks.stream().filter(lock -> !taken.containsKey(lock)).toList();
          var found = kv.multiGet(left).kvs();
          var puts = new ArrayList<CompletableFuture<?>>();
          for (var i = 0; i < left.size(); i++) {
            var lock = left.get(i);
            if (found.get(i).isEmpty()) {
              puts.add(
                  kv.async()
                      .put(lock, NEXT, PutOptions.defaults().ifAbsent())
                      .thenAccept(put -> taken.put(lock, System.nanoTime())));
            } else if (found.get(i).get().value().equals(NEXT)) {
              taken.put(lock, System.nanoTime()); // by a put whose answer was lost
            }
          }
          CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).join();
          return taken.size() == locks.size();
        },
        () -> taken.size() + " are");
    return taken;
  }

  private void judge(Bytes lock, long cut, @Nullable Long told, long taken) {
    if (told != null && told < cut) {
      return; // it was over before its holder was cut off: that shows nothing
    }
    judged++;
    if (told == null) {
      early.add(lock + ", whose holder was never told");
      return;
    }
    margins.accept((taken - told) / 1_000);
    if (taken < told) {
      early.add(lock + ", by " + (told - taken) / 1_000 + " us");
    }
  }
}
