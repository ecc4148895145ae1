package io.quorate.server.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.config.TestConfigs;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the backup scheduler by running one poll at a time, with a clock that the test controls.
 */
class BackupSchedulerPollTest {
  private static final Duration INTERVAL = Duration.ofHours(6);

  /** The calls that the scheduler has made to the backup repository, such as "list objects/". */
  private final List<String> calls = new ArrayList<>();

  @TempDir Path temp;
  private SourceNode node;
  private BackupStore backups;
  private GroupSpec group = new GroupSpec(SourceNode.GROUP, 1, List.of());
  private Duration elapsed = Duration.ZERO;
  private boolean rejectsManifests;
  private boolean unmounts;

  @BeforeEach
  void open() throws IOException {
    node = new SourceNode(temp.resolve("node"));
    backups = BackupStore.open(temp.resolve("repository").toString(), null, ProgressListener.NONE);
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void prunesOnlyItsOwnBackupsEvenIfTheReportUrlIsUnusable() throws Exception {
    BackupManifest manual = manualBackup();
    var scheduler = scheduler("http://127.0.0.1:1/check");
    elapsed = INTERVAL.multipliedBy(2);
    for (int i = 0; i < 3; i++) {
      node.put("key", "round " + i);
      assertTrue(scheduler.poll());
    }
    assertEquals(List.of(manual.id(), status(scheduler).getLatestId()), ids());
    assertEquals(0, status(scheduler).getFailures());
  }

  @Test
  void prunesTheUploadsOfAFailedBackup() throws Exception {
    BackupManifest manual = manualBackup();
    var objects = backups.repository().list(Repository.OBJECTS);
    var scheduler = scheduler("");
    elapsed = INTERVAL.multipliedBy(2);
    node.put("key", "later");
    rejectsManifests = true;

    assertFalse(scheduler.poll());

    assertEquals("No space left on device", status(scheduler).getError());
    assertEquals(objects, backups.repository().list(Repository.OBJECTS));
    backups.verify(manual);
  }

  @Test
  void aBackupWhoseDiskIsUnmountedInitializesNoRepository() throws Exception {
    var _ = manualBackup();
    var scheduler = scheduler("");
    elapsed = INTERVAL.multipliedBy(2);
    node.put("key", "later");
    rejectsManifests = true;
    unmounts = true;

    assertFalse(scheduler.poll());

    assertFalse(backups.repository().isInitialized());
  }

  @Test
  void aPruneOfAnEncryptedRepositoryKeepsAForeignIncomingDirectory() throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "0123456789abcdef".repeat(4));
    backups = BackupStore.open(temp.resolve("repository").toString(), key, ProgressListener.NONE);
    var _ = manualBackup();
    Path foreign = Files.createDirectories(temp.resolve("repository/incoming/foreign"));

    var _ = backups.prune(1, false);

    assertTrue(Files.exists(foreign));
  }

  @Test
  void anIdlePollReadsNothingAndDoesNotListObjects() throws Exception {
    manualBackup();
    BackupManifest latest = manualBackup();
    var scheduler = scheduler("");
    assertTrue(scheduler.poll());
    calls.clear();
    elapsed = Duration.ofMinutes(1);
    assertTrue(scheduler.poll());
    assertEquals(List.of("list backups/", "list catalog/"), calls);
    assertEquals(latest.id(), status(scheduler).getLatestId());
    assertTrue(status(scheduler).getAgeMs() >= elapsed.toMillis());
  }

  @Test
  void learnsOfAnotherNodesBackupWhileBackingOff() throws Exception {
    var scheduler = scheduler("");
    assertFalse(scheduler.poll(), "the repository is not initialized");
    assertFalse(scheduler.refresh());
    BackupManifest first = manualBackup();

    elapsed = INTERVAL.multipliedBy(2);
    assertTrue(scheduler.refresh());
    assertFalse(scheduler.refresh());
    assertEquals(first.id(), status(scheduler).getLatestId());
    assertEquals(1, status(scheduler).getFailures());
    assertEquals(List.of(first.id()), ids(), "a refresh creates no backup, even if one is due");
  }

  @Test
  void aNodeWithoutTheKeyReportsAFailureAndWritesNothing() throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "a".repeat(64));
    backups = BackupStore.open(temp.resolve("repository").toString(), key, ProgressListener.NONE);
    BackupManifest encrypted = manualBackup();
    var scheduler = scheduler("");
    elapsed = INTERVAL.multipliedBy(2);
    assertFalse(scheduler.poll());
    assertEquals(1, status(scheduler).getFailures());
    assertTrue(status(scheduler).getError().contains("backup.key_file"));
    assertEquals(List.of(encrypted.id()), ids());
  }

  @Test
  void backsUpImmediatelyWhenAForcedPromotionLostTheLatestBackup() throws Exception {
    BackupManifest kept = manualBackup();
    BackupManifest lost = manualBackup();
    node.close();
    node = SourceNode.inEpoch(2, temp.resolve("promoted"), backups, kept);
    node.put("key", "in epoch 2");
    var first = new EpochHistory.Ancestor(SourceNode.GROUP, 1, kept.term(), kept.index(), false);
    var initialReplicas = ReplicaSet.ofVoters("n2", Set.of("n2"), true, 2);
    var history =
        new EpochHistory(UUID.randomUUID().toString(), List.of(first), initialReplicas, List.of());
    group = new GroupSpec(SourceNode.GROUP, 2, List.of(), history);

    var scheduler = scheduler("");
    assertTrue(scheduler.poll());
    BackupManifest created = new BackupFinder(backups).newest();
    assertNotEquals(lost, created);
    assertEquals(List.of(lost.id()), new BackupFinder(backups).abandonedSince(kept));
    node.put("key", "later");
    assertTrue(scheduler.poll());
    assertEquals(created, new BackupFinder(backups).newest());
  }

  @Test
  void aRunningClusterReclaimsTheTimelineAfterATestRestore() throws Exception {
    BackupManifest old = manualBackup();
    BackupManifest recent = manualBackup();
    assertTrue(new RestoreJob(backups, old).recordNewCluster(UUID.randomUUID().toString()));
    assertEquals(old, new BackupFinder(backups).newest());

    assertTrue(scheduler("").poll());
    assertEquals(recent.index(), new BackupFinder(backups).newest().index());
    assertEquals(List.of(), new BackupFinder(backups).abandonedSince(old));
  }

  @Test
  void anUnrelatedClusterNeitherCreatesNorPrunesBackups() throws Exception {
    BackupManifest original = manualBackup();
    node.close();
    group = new GroupSpec(UUID.randomUUID().toString(), 1, List.of());
    node = new SourceNode(temp.resolve("reinstalled"), group.groupId(), 1);
    node.put("key", "unrelated");
    var scheduler = scheduler("");
    elapsed = INTERVAL.multipliedBy(2);
    assertFalse(scheduler.refresh());
    assertTrue(status(scheduler).getRefusal().contains("(ID 11111111)"));
    scheduler.poll();
    assertEquals(List.of(original.id()), ids());
  }

  @Test
  void closeWaitsUntilAnInterruptedBackupHasCleanedUp() throws Exception {
    var started = new CountDownLatch(1);
    var cleanUp = new CountDownLatch(1);
    var scheduler = scheduler("");
    scheduler.start();
    scheduler.execute(() -> {
      started.countDown();
      Uninterruptibles.awaitUninterruptibly(cleanUp);
    });
    started.await();
    Thread closer = Thread.ofPlatform().start(scheduler::close);
    try {
      await().until(() -> !closer.isAlive() || closer.getState() == Thread.State.TIMED_WAITING);
      assertTrue(closer.isAlive());
    } finally {
      cleanUp.countDown();
    }
    closer.join();
  }

  private BackupManifest manualBackup() throws Exception {
    node.put("key", "manual");
    return new BackupJob(backups, node).run(node.asSource()).backup();
  }

  private List<String> ids() throws IOException {
    return backups.list().stream().map(BackupStore.Listed::id).toList();
  }

  private static BackupStatus status(BackupScheduler scheduler) {
    return scheduler.status().orElseThrow();
  }

  private BackupScheduler scheduler(String reportUrl) {
    return new BackupScheduler(
        TestConfigs.of(
            Map.of(
                "backup.repository",
                "repository",
                "backup.interval",
                INTERVAL.toHours() + "h",
                "backup.retention",
                "1",
                "backup.rate_bytes_per_second",
                "0",
                "backup.ping_url",
                reportUrl)),
        () -> Optional.of(new BackupScheduler.NodeState(node.asSource(), group, node.state(), 0)),
        new BackupScheduler.Environment() {
          @Override
          public BackupStore open() {
            return new BackupStore(recordingRepository(), ProgressListener.NONE);
          }

          @Override
          public BackupJob.Result run(
              BackupStore to, BackupJob.Source from, BackupJob.Options options)
              throws IOException, InterruptedException {
            return new BackupJob(to, node, options).run(from);
          }
        },
        () -> Instant.now().plus(elapsed));
  }

  private Repository recordingRepository() {
    var directory = new FileRepository(temp.resolve("repository"));
    return (Repository)
        Proxy.newProxyInstance(
            Repository.class.getClassLoader(),
            new Class<?>[] {Repository.class},
            (proxy, method, arguments) -> {
              if (arguments != null) {
                calls.add(method.getName() + " " + arguments[0]);
              }
              if (rejectsManifests
                  && method.getName().equals("put")
                  && arguments[0].toString().startsWith("backups/")) {
                if (unmounts) {
                  Files.move(temp.resolve("repository"), temp.resolve("unmounted"));
                }
                throw new IOException("No space left on device");
              }
              return method.getName().equals("withoutKey")
                  ? proxy
                  : method.invoke(directory, arguments);
            });
  }
}
