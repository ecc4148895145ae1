package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.DiskFullException;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.ResyncStatus;
import io.quorate.client.WatchEvent;
import io.quorate.harness.os.Shell;
import io.quorate.store.RocksLibrary;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the cluster behaves when disks fill up, and that it recovers when space is freed. */
class FullDiskIT {
  /**
   * The errors that a node may log if its disk fills up before its periodic free-space check
   * notices.
   */
  private static final String[] DISK_FULL_ERRORS = {
    "space left", "could not be applied", "Log already failed", "StateMachineUpdater", "RaftLog"
  };

  private static final int MEGABYTES = 256;

  /**
   * The number of concurrent puts. It is high enough to fill the disks before the nodes' periodic
   * free-space check notices.
   */
  private static final int CONCURRENT_PUTS = 40;

  @Test
  void leaderWithAFullDiskIsReplacedAndRecoversWithoutARestart() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disks = new HashMap<ClusterNode, TmpfsDisk>();
    Cluster.named("full-disk")
        .set("disk.ballast_bytes", "4MiB")
        .set("disk.min_free_bytes", "64MiB")
        .beforeStart(cluster -> mount(cluster, disks))
        .allowErrors(DISK_FULL_ERRORS)
        .run(cluster -> fillAndFree(cluster, disks));
  }

  /**
   * Limits the file size instead of filling the disk, because on a full disk each block that the
   * node frees lets one more write succeed.
   */
  @Test
  void nodeThatCannotWriteANewTermKeepsItsOldOne() throws Exception {
    Cluster.named("unwritten-term")
        .allowErrors(DISK_FULL_ERRORS)
        .run(cluster -> {
          var leader = cluster.leader();
          var followers = cluster.nodes().stream().filter(node -> node != leader).toList();
          var full = followers.getFirst();
          Shell.run("prlimit", "--pid", Long.toString(full.pid()), "--fsize=0");
          var admin = cluster.client().admin();
          admin.transferLeadership(followers.getLast().name(), Cluster.TIMEOUT);
          Await.until(
              full + " has failed to write",
              Cluster.TIMEOUT,
              () -> cluster.status(full).state() != NodeStatus.State.RUNNING,
              cluster::describe);
          full.kill();
          full.start();
          cluster.awaitAllServing();
        });
  }

  /** All nodes store the same data, so their disks fill up at the same time. */
  @Test
  void fullClusterAcceptsDeletesAndRecovers() throws Exception {
    Privileged.require("full disks", FaultInjectionPrivileges.missingForMounts());
    Cluster.named("full-disks")
        .set("disk.ballast_bytes", "16MiB")
        .set("disk.min_free_bytes", "60MiB")
        .set("state.flush_interval", "1s")
        .beforeStart(cluster -> mount(cluster, new HashMap<>(), 180))
        .allowErrors(DISK_FULL_ERRORS)
        .run(FullDiskIT::fillAndDelete);
  }

  @Test
  void replicaWithoutRoomForASnapshotDoesNotKeepThePrimaryFull() throws Exception {
    Privileged.require("full disks", FaultInjectionPrivileges.missingForMounts());
    var disks = new HashMap<ClusterNode, TmpfsDisk>();
    Cluster.named("small-replica")
        .inProcess()
        .nodes(2)
        .primary("async")
        .set("raft.log_retention_bytes", "8MiB")
        .set("change_log.bytes", "8MiB")
        .set("raft.log_segment_size", "4MiB")
        .set("state.flush_interval", "1s")
        .beforeStart(cluster -> mount(cluster, disks, 384))
        .allowErrors("the full sync failed", "Failed to notify StateMachine to InstallSnapshot")
        .run(cluster -> {
          var primary = cluster.node("n1");
          var replica = cluster.node("n2");
          var kv = primary.client().kv();
          replica.terminate();
          Objects.requireNonNull(disks.get(replica)).fillLeaving(112 << 20);
          putMegabytes(primary, "deleted/", 72);
          putMegabytes(primary, "kept/", 8);
          await().until(() -> primary.server().status().getLogStartIndex() > 40);
          replica.start();
          replica.awaitLogged("the snapshot needs", Cluster.TIMEOUT);
          // Compactions and abandoned snapshots free space, possibly before the node's next check.
          await()
              .until(() -> {
                Objects.requireNonNull(disks.get(primary)).fillLeaving(60 << 20);
                return cluster.status(primary).state() == NodeStatus.State.DISK_FULL;
              });

          kv.deletePrefix("deleted/");

          primary.awaitState(NodeStatus.State.RUNNING);
          cluster.awaitAllServing();
          await().ignoreException(DiskFullException.class).untilAsserted(() -> kv.put("k", "v"));
        });
  }

  private static void putMegabytes(ClusterNode node, String prefix, int count) {
    var random = new Random(prefix.hashCode());
    var value = new byte[1_000_000];
    for (int i = 0; i < count; i++) {
      random.nextBytes(value);
      node.client().kv().put(prefix + i, value);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void resyncThatIsEndedByAFullDiskOrARestartLeavesNoFiles(boolean restarts) throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disks = new HashMap<ClusterNode, TmpfsDisk>();
    Cluster.named("failed-resync-" + restarts)
        .inProcess()
        .nodes(2)
        .primary("async")
        .set("snapshot.rate_bytes_per_second", "1MiB")
        .beforeStart(cluster -> mount(cluster, disks, 128))
        .run(cluster -> {
          var replica = cluster.node("n2");
          var disk = Objects.requireNonNull(disks.get(replica));
          var admin = cluster.node("n1").client().admin();
          putMegabytes(cluster.node("n1"), "key/", 4);
          cluster.awaitEqualDigests();
          admin.startResync("n2");
          await().until(() -> admin.resyncStatus("n2").bytesReceived() > 100_000);

          if (restarts) {
            replica.terminate();
            replica.start();
          } else {
            disk.fillLeaving(64 << 20);
            await().until(() -> admin.resyncStatus("n2").state() != ResyncStatus.State.RUNNING);
            assertEquals(ResyncStatus.State.FAILED, admin.resyncStatus("n2").state());
          }

          await().until(() -> replica.group().resolve("transfer").toFile().list().length == 0);
          disk.free();
          cluster.awaitAllServing();
        });
  }

  @Test
  void mirrorWhoseDiskFillsUpDeletesItsPartialSnapshotAndRecovers() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    Cluster.named("full-mirror")
        .inProcess()
        .nodes(1)
        .set("snapshot.rate_bytes_per_second", "1MiB")
        .run(cluster -> {
          putMegabytes(cluster.leader(), "key/", 5);
          var mirror = cluster.addNode("m1", "mirror.upstreams=" + cluster.leader().address());
          var disk = TmpfsDisk.mount(mirror.data(), 128);
          cluster.onClose(disk::close);
          var transfer = mirror.data().resolve("mirror/transfer").toFile();
          mirror.start();
          await().until(() -> transfer.exists() && transfer.list().length > 0);

          disk.fillLeaving(32 << 20);

          mirror.awaitState(NodeStatus.State.DISK_FULL);
          await().until(() -> transfer.list().length == 0);
          assertTrue(mirror.log().contains("deleting the incomplete snapshot"));
          disk.free();
          mirror.awaitReady();
          var kv = mirror.client().kv().withConsistency(Consistency.EVENTUAL);
          assertTrue(kv.get("key/2").found());
        });
  }

  @Test
  void encryptedBackupThatDoesNotFitUploadsNothing(@TempDir Path directory) throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    Path key = Files.writeString(directory.resolve("key"), "a".repeat(64));
    Path repository = Files.createDirectory(directory.resolve("backups"));
    try (var _ = TmpfsDisk.mount(repository, 2)) {
      Cluster.named("small-repository")
          .inProcess()
          .nodes(1)
          .run(cluster -> {
            putMegabytes(cluster.leader(), "key/", 5);
            var result =
                InProcessCli.run(
                    "backup",
                    "create",
                    repository.toString(),
                    "--key-file",
                    key.toString(),
                    "--endpoints",
                    cluster.leader().address());
            assertTrue(result.err().contains("but the backup needs"), result::toString);
            assertTrue(Files.notExists(repository.resolve("objects")));
          });
    }
  }

  @Test
  void scheduledBackupToTheDataDiskLeavesItsReserveFree() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disks = new HashMap<ClusterNode, TmpfsDisk>();
    Cluster.named("backup-reserve")
        .inProcess()
        .nodes(1)
        .set("disk.min_free_bytes", "128MiB")
        .set("backup.interval", "1m")
        .beforeStart(cluster -> mount(cluster, disks))
        .run(cluster -> {
          var node = cluster.leader();
          putMegabytes(node, "key/", 12);
          node.terminate();
          Path repository = Files.createDirectory(node.data().resolve("backups"));
          Files.createFile(repository.resolve("LOCK"));
          Objects.requireNonNull(disks.get(node)).fillLeaving(136 << 20);

          node.set("backup.repository", repository).start();

          node.awaitLogged("plus a reserve of " + (128 << 20), Cluster.TIMEOUT);
          // A compaction may have used the reserve meanwhile.
          Objects.requireNonNull(disks.get(node)).free();
        });
  }

  @Test
  void nodeThatCannotStartOnAFullDiskAsksForSpace() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disks = new HashMap<ClusterNode, TmpfsDisk>();
    Cluster.named("full-at-startup")
        .inProcess()
        .nodes(1)
        .set("disk.ballast_bytes", "0")
        .beforeStart(cluster -> mount(cluster, disks, 128))
        .allowErrors(DISK_FULL_ERRORS)
        .run(cluster -> {
          var node = cluster.leader();
          var disk = Objects.requireNonNull(disks.get(node));
          node.client().kv().put("key", "value");
          node.terminate();
          disk.fill();

          String message = String.valueOf(node.startExpectingFailure().getMessage());

          assertTrue(message.contains("Free some space") && !message.contains("aside"), message);
          disk.free();
          node.start();
          cluster.awaitAllServing();
          assertTrue(node.client().kv().get("key").found());
        });
  }

  private static void fillAndDelete(Cluster cluster) {
    var kv = cluster.client().kv();
    kv.put("config/mode", "fast");
    // Closing the client ends the watch.
    var watch = kv.watchPrefix("config/").open();
    var value = new byte[1 << 19];
    // Use random values, so that compression cannot reduce the disk space that they take.
    var random = new Random(7);
    var puts = new ArrayList<CompletableFuture<?>>();
    for (var i = 0; i < CONCURRENT_PUTS; i++) {
      random.nextBytes(value);
      puts.add(kv.async().put(Bytes.utf8("full/" + i), Bytes.of(value)));
    }
    // Some puts may be rejected, or may fail because the leader has no space for the next entry.
    puts.forEach(put -> put.handle((_, _) -> null).join());
    var count = new AtomicInteger(CONCURRENT_PUTS);
    BooleanSupplier putIsRejected =
        () -> {
          random.nextBytes(value);
          try {
            kv.put("full/" + count.getAndIncrement(), value);
            return false;
          } catch (DiskFullException e) {
            return e.outcome() == Outcome.NOT_APPLIED;
          }
        };
    Await.until(
        "a put is rejected with outcome NOT_APPLIED",
        Cluster.TIMEOUT,
        putIsRejected::getAsBoolean,
        cluster::describe);
    var usage =
        InProcessCli.run(
                "--endpoints",
                cluster.leader().address(),
                "--timeout",
                "30s",
                "usage",
                "-o",
                "json")
            .expect(0)
            .json();
    assertEquals(3, usage.get("disks").size());
    assertEquals("full/", usage.at("/keys/prefixes/0/prefix").asText());
    Await.until(
        "the change log is trimmed while puts are rejected",
        Cluster.TIMEOUT,
        () -> {
          // Purging the Raft log frees space, so the disks may have to be filled again.
          if (!putIsRejected.getAsBoolean()) {
            return false;
          }
          try {
            kv.watchPrefix("config/").startAtRevision(1).open().close();
            return false;
          } catch (CursorExpiredException e) {
            return String.valueOf(e.getMessage()).contains("disks were full");
          }
        },
        cluster::describe);
    kv.deletePrefix("full/");
    kv.delete("config/mode");
    assertEquals(WatchEvent.Type.DELETE, watch.poll(Cluster.TIMEOUT).orElseThrow().type());
    Await.until(
        "puts are accepted again",
        Cluster.TIMEOUT,
        () -> {
          kv.put("full/again", "yes");
          return true;
        },
        cluster::describe);
  }

  private static void mount(Cluster cluster, Map<ClusterNode, TmpfsDisk> disks) {
    mount(cluster, disks, MEGABYTES);
  }

  private static void mount(Cluster cluster, Map<ClusterNode, TmpfsDisk> disks, int megabytes) {
    // A node in this JVM would load the library from its disk, which could then not be unmounted.
    var _ = RocksLibrary.loadFrom(cluster.directory().resolve("native"));
    for (var node : cluster.nodes()) {
      var disk = TmpfsDisk.mount(node.data(), megabytes);
      disks.put(node, disk);
      cluster.onClose(disk::close);
    }
  }

  private void fillAndFree(Cluster cluster, Map<ClusterNode, TmpfsDisk> disks) throws Exception {
    try (var load = BackgroundWriters.start(cluster.client(), 2).paced()) {
      // First the space falls below the minimum while all writes still succeed. Then it runs out.
      for (var runsOut : List.of(false, true)) {
        load.awaitAcknowledged(50);
        var full = cluster.leader();
        var pid = full.pid();
        var disk = Objects.requireNonNull(disks.get(full));
        Await.until(
            full + " has created its ballast file",
            Cluster.TIMEOUT,
            () -> Files.exists(full.data().resolve("ballast")),
            cluster::describe);
        if (runsOut) {
          disk.fill();
        } else {
          disk.fillLeaving(48 << 20);
        }
        Await.until(
            "a node other than " + full + " is the leader",
            Cluster.TIMEOUT,
            () -> cluster.readyLeader().filter(leader -> leader != full).isPresent(),
            cluster::describe);
        load.awaitAcknowledged(200);
        Await.until(
            full + " reports a full disk",
            Cluster.TIMEOUT,
            () -> cluster.status(full).state() == NodeStatus.State.DISK_FULL,
            cluster::describe);
        TestLog.line("%s: %s", full, cluster.status(full).reason().orElse(""));
        disk.free();
        cluster.awaitAllServing();
        assertEquals(pid, full.pid(), "the node should recover without a restart");
      }
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
    }
  }
}
