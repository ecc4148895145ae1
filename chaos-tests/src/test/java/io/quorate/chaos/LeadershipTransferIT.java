package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.testing.TestScale;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Checks which node succeeds the leader, and that a transfer fails no write. */
class LeadershipTransferIT {
  private static final int TRANSFERS = TestScale.of(6, 60);
  private static final int WRITERS_PER_NODE = 2;

  private final AtomicInteger written = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();

  @Test
  void aClientWithoutRetriesSeesNoError() throws Exception {
    Cluster.named("transfer-writes").inProcess().run(this::transferUnderLoad);
  }

  private void transferUnderLoad(Cluster cluster) throws Exception {
    var writers = new ArrayList<Future<?>>();
    try (var threads = Executors.newCachedThreadPool()) {
      for (var i = 0; i < WRITERS_PER_NODE; i++) {
        cluster.nodes().forEach(node -> writers.add(threads.submit(() -> write(node))));
      }
      try {
        for (var i = 0; i < TRANSFERS; i++) {
          var before = written.get();
          await()
              .until(
                  () -> written.get() > before + 50 || writers.stream().anyMatch(Future::isDone));
          cluster
              .client()
              .admin()
              .transferLeadership(cluster.followers().getFirst().name(), Cluster.TIMEOUT);
        }
      } finally {
        stopped.set(true);
      }
    }
    var total = 0;
    for (var writer : writers) total += (Integer) writer.get();
    assertEquals(total, cluster.client().kv().get("key").kv().orElseThrow().version());
  }

  /** Writes until the test stops, and returns the number of writes. */
  private int write(ClusterNode node) {
    var count = 0;
    for (; !stopped.get(); count++) {
      var _ = node.direct().put("key", "value", Cluster.TIMEOUT);
      written.incrementAndGet();
    }
    return count;
  }

  @Test
  void aNodeThatHasJustRestartedIsTheLastChoice() throws Exception {
    Cluster.named("transfer-successor")
        .inProcess()
        .run(cluster -> {
          var leader = cluster.leader();
          var followers = cluster.followers();
          // Each follower gets a turn, so the order of their IDs cannot explain the result.
          for (var order : List.of(followers, followers.reversed())) {
            order.getFirst().terminate();
            order.getFirst().start();
            cluster.awaitAllServing();
            // The others may reconnect to the node a moment after it has become ready.
            var successors =
                await()
                    .until(
                        () -> cluster.client().admin().status().successors(),
                        names -> names.size() == 2);
            assertEquals(List.of(order.getLast().name(), order.getFirst().name()), successors);
          }
          leader.terminate();
          cluster.awaitOtherLeader(leader);
          assertEquals(followers.getFirst(), cluster.leader());
          leader.start();
          cluster.awaitAllServing();
        });
  }
}
