package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Stopwatch;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Kv;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MirrorStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests cascades of mirrors. */
class MirrorIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  @Test
  void theLeafRecoversUnaidedAndNeverServesAStaleLinearizableRead(@TempDir Path backups)
      throws Exception {
    Cluster.named("mirror-cascade")
        .inProcess()
        .primary("semi-sync")
        .mirror("m1", "n1")
        .mirror("m2", "m1")
        .run(cluster -> {
          cluster.start("m1", "m2");
          var middle = cluster.node("m1");
          var leaf = cluster.node("m2");
          try (var client = cluster.clientBuilder().build();
              var reader = new FreshnessCheck(client.kv(), leaf)) {
            try (var load = BackgroundWriters.start(cluster.client(), 2, 256).paced()) {
              load.awaitAcknowledged(200);
              reader.awaitReads();
              assertEquals("m1", mirror(leaf).getUpstream());

              middle.kill();
              reader.awaitReads();
              middle.start();
              awaitUpstream(cluster, leaf, "m1");

              cluster.node("n1").kill();
              cluster.client().replication().withTimeout(Cluster.TIMEOUT).promote("n2");
              reader.awaitReads();
              cluster.node("n1").start();
              cluster.awaitAllServing();
              load.stop();
              reader.whilePaused(() -> load.verify(cluster));
              assertEquals(
                  1, mirror(leaf).getFullSyncs(), "only the first sync should be a full one");
            }
            restoreInPlace(cluster, backups, reader);
          }
        });
  }

  private static void restoreInPlace(Cluster cluster, Path backups, FreshnessCheck reader) {
    var leaf = cluster.node("m2");
    cluster.client().kv().put("marker", "before");
    awaitRead(cluster, leaf, "marker");
    InProcessCli.run("backup", "create", backups.toString(), "--endpoints=" + leaf.address())
        .expect(0);
    cluster.client().kv().put("marker", "after");
    assertEquals("after", awaitRead(cluster, leaf, "marker"));

    reader.restoring = true;
    var endpoints = "--endpoints=" + cluster.leader().address();
    InProcessCli.run(
            "backup", "restore", backups.toString(), "--in-place", "--accept-loss", endpoints)
        .expect(0);
    reader.restoring = false;
    assertEquals("before", awaitRead(cluster, leaf, "marker"));
    reader.awaitReads();
    assertTrue(leaf.log().contains("are saved as rollback"), leaf.log().tail(20));
    awaitUpstream(cluster, leaf, "m1");
    cluster.recreateClient();
  }

  @Test
  @Tag(Tier.PRIMARY)
  void withTheRootDownATlsLeafReportsItsTrueStalenessAndRefusesBoundedReads() throws Exception {
    Cluster.named("mirror-root-down")
        .nodes(1)
        .tls()
        .mirror("m1", "n1")
        .mirror("m2", "m1")
        .mirror("m3", "m2")
        .run(cluster -> {
          cluster.start("m1", "m2", "m3");
          var leaf = cluster.node("m3");
          var bound = Duration.ofSeconds(2);
          cluster.client().kv().put("key", "value");
          assertEquals("value", awaitRead(cluster, leaf, "key"));
          assertEquals(Optional.of("value"), leaf.direct().get("key", bound, TIMEOUT).value());

          var beforeKill = Stopwatch.createStarted();
          cluster.node("n1").kill();
          var afterKill = Stopwatch.createStarted();
          Await.during(
              "the leaf's staleness is the time since the root died",
              bound.multipliedBy(2),
              () -> {
                var atLeast = afterKill.elapsed().toMillis();
                var staleness = mirror(leaf).getStalenessMs();
                return staleness >= atLeast
                    && staleness <= beforeKill.elapsed().plus(bound).toMillis();
              },
              () -> mirror(leaf) + " after " + afterKill);
          var refused =
              assertThrows(
                  StatusRuntimeException.class, () -> leaf.direct().get("key", bound, TIMEOUT));
          assertTrue(refused.toString().contains("STALENESS_NOT_MET"), refused::toString);
          assertEquals(
              Optional.of("value"),
              leaf.direct().get("key", Consistency.EVENTUAL, TIMEOUT).value());

          cluster.node("n1").start();
          assertEquals("value", awaitRead(cluster, leaf, "key"));
        });
  }

  @Test
  @Tag(Tier.PRIMARY)
  void thePrimarySendsTheSameBytesWithOneLeafAndWithFour() throws Exception {
    var builder =
        Cluster.named("mirror-fan-out")
            .nodes(1)
            .mirror("hub", "n1")
            .set("mirror.fallback", "false");
    List.of("a", "b", "c", "d").forEach(leaf -> builder.mirror(leaf, "hub"));
    builder.run(cluster -> {
      var relay = new TcpRelay(cluster.node("n1").port());
      cluster.onClose(relay::close);
      cluster.node("hub").start("mirror.upstreams=" + relay.address());
      cluster.start("a");
      var one = bytesForWrites(cluster, relay);
      cluster.start("b", "c", "d");
      var four = bytesForWrites(cluster, relay);
      TestLog.line("the primary sent %d bytes with one leaf and %d with four", one, four);
      assertTrue(Math.abs(four - one) <= one / 10);
      assertEquals(1, mirror(cluster.node("hub")).getFullSyncs());
      cluster.mirrors().stream()
          .skip(1)
          .forEach(leaf -> assertEquals("hub", mirror(leaf).getUpstream()));
    });
  }

  private static long bytesForWrites(Cluster cluster, TcpRelay relay) {
    var before = relay.bytesFromServer();
    for (var i = 0; i < 500; i++) {
      cluster.client().kv().put("key/" + i, "x".repeat(2_000));
    }
    cluster.awaitEqualDigests();
    return relay.bytesFromServer() - before;
  }

  private static MirrorStatus mirror(ClusterNode node) {
    return node.direct().status(TIMEOUT).getMirror();
  }

  private static void awaitUpstream(Cluster cluster, ClusterNode mirror, String upstream) {
    Await.until(
        mirror + " follows " + upstream,
        Cluster.TIMEOUT,
        () -> mirror(mirror).getUpstream().equals(upstream) && mirror(mirror).getServesReads(),
        cluster::describe);
  }

  /** Returns the result of the first linearizable read that succeeds. */
  @CanIgnoreReturnValue
  private static String awaitRead(Cluster cluster, ClusterNode node, String key) {
    return Await.value(
        node + " serves a linearizable read",
        Cluster.TIMEOUT,
        () ->
            Optional.of(
                node.direct().get(key, Consistency.LINEARIZABLE, TIMEOUT).value().orElse("")),
        cluster::describe);
  }

  /**
   * Increments a key, and requires that a linearizable read on a mirror returns each acknowledged
   * value at once. The read may instead return a write with an unknown outcome, or fail.
   */
  private static final class FreshnessCheck implements AutoCloseable {
    /** Whether a restore is running, which may legitimately discard an acknowledged write. */
    volatile boolean restoring;

    private final Kv kv;
    private final ClusterNode mirror;
    private final Set<String> unknown = new HashSet<>();
    private final AtomicLong reads = new AtomicLong();
    private final ReentrantLock running = new ReentrantLock(true);
    private final CompletableFuture<Void> task;
    private volatile boolean stopped;

    FreshnessCheck(Kv kv, ClusterNode mirror) {
      this.kv = kv;
      this.mirror = mirror;
      this.task =
          CompletableFuture.runAsync(
              () -> {
                for (var value = 0; !stopped; value++) {
                  var text = Integer.toString(value);
                  whilePaused(() -> check(text));
                }
              },
              runnable -> Thread.ofPlatform().start(runnable));
    }

    private void check(String value) {
      var wasRestoring = restoring;
      try {
        kv.put("register", value);
        var found =
            mirror.direct().get("register", Consistency.LINEARIZABLE, TIMEOUT).value().orElse("");
        assertTrue(
            found.equals(value) || unknown.contains(found) || wasRestoring || restoring,
            () -> "%s returned %s after %s was acknowledged".formatted(mirror, found, value));
        reads.incrementAndGet();
      } catch (QuorateException e) {
        unknown.add(value);
      } catch (StatusRuntimeException e) {
        Await.pause(); // The mirror may refuse reads while it recovers.
      }
    }

    /** Runs an action while no check is in progress. */
    void whilePaused(Runnable action) {
      running.lock();
      try {
        action.run();
      } finally {
        running.unlock();
      }
    }

    void awaitReads() {
      var target = reads.get() + 30;
      Await.until(
          mirror + " serves linearizable reads",
          Cluster.TIMEOUT,
          () -> reads.get() >= target || task.isDone(),
          () -> mirror.log().tail(10));
      task.getNow(null);
    }

    @Override
    public void close() {
      stopped = true;
      task.join();
      TestLog.line("%d linearizable reads on %s were checked", reads.get(), mirror);
    }
  }
}
