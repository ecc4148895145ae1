package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.InterruptedSnapshotTransfer;
import io.quorate.chaos.fault.RecurringFault;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.load.CounterIncrementer;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills a node while it is flushing its data to disk, or while it is sending or receiving a
 * snapshot.
 */
@Tag(Tier.STORAGE)
class KilledWhileBusyIT {
  private static final int KILLS = TestScale.of(3, 40);
  private static final int TRANSFERS = TestScale.of(1, 12);
  private static final int INCREMENTS = TestScale.of(100, 5_000);
  private static final int VALUE_BYTES = 8 << 10;
  private static final String FULL_SYNC_LOG_LINE = "full sync from";
  private static final int STATE_BYTES = 12 << 20;

  @Test
  void killDuringFlushNeitherLosesNorDuplicatesWrites() throws Exception {
    Cluster.named("killed-flushing")
        .set("state.flush_bytes", "256KiB")
        .set("state.flush_interval", "100ms")
        .run(this::killWhileFlushing);
  }

  private void killWhileFlushing(Cluster cluster) throws Exception {
    var random = TestSeed.random("killed-flushing");
    var increments = CounterIncrementer.byCompareAndSet(cluster.client(), "counter", INCREMENTS);
    var kills = RecurringFault.start(cluster, Duration.ofMillis(50), killRandomNode(random));
    try (kills;
        var load = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      increments.run(2);
      Await.until(
          KILLS + " kills",
          Cluster.TIMEOUT.multipliedBy(4),
          () -> kills.injections() >= KILLS,
          cluster::describe);
      kills.close();
      load.stop();
      TestLog.line("killed %d times while flushing: %s", kills.injections(), load.ledger());
      load.verify(cluster);
    }
    assertEquals(INCREMENTS, increments.value());
  }

  /**
   * Returns a fault that kills and restarts a random node. The kill is delayed by a random time, so
   * that it can occur at any point in the node's periodic flush to disk.
   */
  private static Fault killRandomNode(SplittableRandom random) {
    return cluster -> {
      var victim = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
      Thread.sleep(random.nextInt(300));
      victim.kill();
      victim.start();
      cluster.awaitAllServing();
    };
  }

  @Test
  void killDuringFullSyncNeitherLosesNorDuplicatesWrites() throws Exception {
    Cluster.named("killed-transferring")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .set("snapshot.rate_bytes_per_second", "4MiB")
        .run(this::killWhileTransferring);
  }

  private void killWhileTransferring(Cluster cluster) {
    try (var bulk = BackgroundWriters.start(cluster.client(), 4, VALUE_BYTES)) {
      bulk.awaitAcknowledged(STATE_BYTES / VALUE_BYTES);
      bulk.stop();
      killWhileTransferring(cluster, bulk);
    }
  }

  private void killWhileTransferring(Cluster cluster, BackgroundWriters bulk) {
    var first = TestSeed.random("killed-transferring").nextInt(3);
    try (var load = BackgroundWriters.start(cluster.client(), 2)) {
      for (var transfer = first; transfer < first + TRANSFERS; transfer++) {
        var receiver = cluster.followers().getFirst();
        receiver.kill();
        receiver.wipe();
        var requestsBefore = receiver.log().count(FULL_SYNC_LOG_LINE);
        receiver.start();
        var victim = awaitKillPoint(cluster, receiver, transfer, requestsBefore);
        TestLog.line("transfer to %s: killing %s", receiver, victim);
        victim.kill();
        if (victim == receiver) {
          assertTransferInterrupted(receiver);
        }
        victim.start();
        cluster.awaitAllServing();
        assertTrue(
            cluster.status(receiver).traffic().fullSyncs() > 0,
            "the receiver should have recovered through a full sync");
        load.awaitAcknowledged(20);
      }
      load.stop();
      bulk.verify(cluster);
      load.verify(cluster);
    }
  }

  /**
   * Waits for the moment at which to interrupt a snapshot transfer, and returns the node to kill.
   * Successive calls cycle through three cases: the receiver during the transfer, the likely sender
   * during the transfer, and the sender while it creates the snapshot.
   */
  private static ClusterNode awaitKillPoint(
      Cluster cluster, ClusterNode receiver, int transfer, long requestsBefore) {
    return switch (transfer % 3) {
      case 0 -> {
        awaitReceiving(cluster, receiver);
        yield receiver;
      }
      case 1 -> {
        awaitReceiving(cluster, receiver);
        yield cluster.leader();
      }
      default -> {
        var sender = cluster.leader();
        Await.until(
            receiver + " requests a full sync",
            Cluster.TIMEOUT,
            () -> receiver.log().count(FULL_SYNC_LOG_LINE) > requestsBefore,
            cluster::describe);
        yield sender;
      }
    };
  }

  private static void assertTransferInterrupted(ClusterNode receiver) {
    var bytes = InterruptedSnapshotTransfer.bytes(receiver);
    TestLog.line("the transfer to %s was interrupted after %,d bytes", receiver, bytes);
    assertTrue(bytes > 0, "the transfer finished before it could be interrupted");
  }

  private static void awaitReceiving(Cluster cluster, ClusterNode node) {
    Await.until(
        node + " receives the state",
        Cluster.TIMEOUT,
        () -> cluster.status(node).traffic().snapshotBytesReceived() > 0,
        cluster::describe);
  }
}
