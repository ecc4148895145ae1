package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.config.NodeConfig;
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
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drives the schedule one poll at a time, with a clock that the test moves. */
class BackupSchedulerPollTest {
  private static final Duration EVERY = Duration.ofHours(6);

  /** The schedule's calls to the repository, such as "list objects/". */
  private final List<String> calls = new ArrayList<>();

  @TempDir Path temp;
  private SourceNode node;
  private BackupStore backups;
  private GroupSpec group = new GroupSpec(SourceNode.GROUP, 1, List.of());
  private Duration elapsed = Duration.ZERO;

  @BeforeEach
  void open() throws IOException {
    node = new SourceNode(temp.resolve("node"));
    backups = BackupStore.at(temp.resolve("repository").toString(), null, ProgressListener.NONE);
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void prunesOnlyItsOwnBackupsEvenIfTheReportUrlIsUnusable() throws Exception {
    BackupManifest manual = manualBackup();
    var schedule = schedule("hc-ping.com/check");
    elapsed = EVERY.multipliedBy(2);
    for (int i = 0; i < 3; i++) {
      node.put("key", "round " + i);
      assertTrue(schedule.poll());
    }
    assertEquals(List.of(manual.id(), status(schedule).getLatestId()), ids());
    assertEquals(0, status(schedule).getFailures());
  }

  @Test
  void anIdlePollReadsNothingAndDoesNotListObjects() throws Exception {
    manualBackup();
    BackupManifest latest = manualBackup();
    var schedule = schedule("");
    assertTrue(schedule.poll());
    calls.clear();
    elapsed = Duration.ofMinutes(1);
    assertTrue(schedule.poll());
    assertEquals(List.of("list backups/", "list catalog/"), calls);
    assertEquals(latest.id(), status(schedule).getLatestId());
    assertTrue(status(schedule).getAgeMs() >= elapsed.toMillis());
  }

  @Test
  void aNodeWithoutTheKeyReportsAFailureAndWritesNothing() throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "a".repeat(64));
    backups = BackupStore.at(temp.resolve("repository").toString(), key, ProgressListener.NONE);
    BackupManifest encrypted = manualBackup();
    var schedule = schedule("");
    elapsed = EVERY.multipliedBy(2);
    assertFalse(schedule.poll());
    assertEquals(1, status(schedule).getFailures());
    assertTrue(status(schedule).getError().contains("backup.key_file"));
    assertEquals(List.of(encrypted.id()), ids());
  }

  @Test
  void backsUpAtOnceWhenAForcedPromotionLostTheLatestBackup() throws Exception {
    BackupManifest kept = manualBackup();
    BackupManifest lost = manualBackup();
    node.close();
    node = SourceNode.inEpoch(2, temp.resolve("promoted"), backups, kept);
    node.put("key", "in epoch 2");
    var first = new EpochHistory.Ancestor(SourceNode.GROUP, 1, kept.term(), kept.index(), false);
    var founding = ReplicaSet.electing("n2", Set.of("n2"), true, 2);
    var lineage =
        new EpochHistory(UUID.randomUUID().toString(), List.of(first), founding, List.of());
    group = new GroupSpec(SourceNode.GROUP, 2, List.of(), lineage);

    var schedule = schedule("");
    assertTrue(schedule.poll());
    BackupManifest made = backups.newest();
    assertNotEquals(lost, made);
    assertEquals(List.of(lost.id()), backups.abandonedSince(kept));
    node.put("key", "later");
    assertTrue(schedule.poll());
    assertEquals(made, backups.newest());
  }

  @Test
  void aRunningClusterTakesItsTimelineBackFromARestoreTest() throws Exception {
    BackupManifest old = manualBackup();
    BackupManifest recent = manualBackup();
    assertTrue(new RestoreJob(backups, old).recordNewCluster(UUID.randomUUID().toString()));
    assertEquals(old, backups.newest());

    assertTrue(schedule("").poll());
    assertEquals(recent.index(), backups.newest().index());
    assertEquals(List.of(), backups.abandonedSince(old));
  }

  private BackupManifest manualBackup() throws Exception {
    node.put("key", "manual");
    return new BackupJob(backups, node).run(node.asSource()).backup();
  }

  private List<String> ids() throws IOException {
    return backups.list().stream().map(BackupStore.Listed::id).toList();
  }

  private static BackupStatus status(BackupScheduler schedule) {
    return schedule.status().orElseThrow();
  }

  private BackupScheduler schedule(String reportUrl) {
    return new BackupScheduler(
        new NodeConfig.Backup("repository", EVERY, 1, 0, "", reportUrl),
        () -> Optional.of(new BackupScheduler.Turn(node.asSource(), group, 0)),
        new BackupScheduler.Environment() {
          @Override
          public BackupStore open() {
            return new BackupStore(recordingRepository(), ProgressListener.NONE);
          }

          @Override
          public BackupJob.Made run(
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
              return method.getName().equals("withoutKey")
                  ? proxy
                  : method.invoke(directory, arguments);
            });
  }
}
