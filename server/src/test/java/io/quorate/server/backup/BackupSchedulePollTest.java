package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.consensus.Lineage;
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
class BackupSchedulePollTest {
  private static final Duration EVERY = Duration.ofHours(6);

  /** The schedule's calls to the repository, such as "list objects/". */
  private final List<String> calls = new ArrayList<>();

  @TempDir Path temp;
  private SourceNode node;
  private Backups backups;
  private GroupSpec group = new GroupSpec(SourceNode.GROUP, 1, List.of());
  private Duration elapsed = Duration.ZERO;

  @BeforeEach
  void open() throws IOException {
    node = new SourceNode(temp.resolve("node"));
    backups = Backups.at(temp.resolve("repository").toString(), null, Progress.NONE);
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void prunesOnlyItsOwnBackupsEvenIfTheReportUrlIsUnusable() throws Exception {
    Backup manual = manualBackup();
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
    Backup latest = manualBackup();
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
    backups = Backups.at(temp.resolve("repository").toString(), key, Progress.NONE);
    Backup encrypted = manualBackup();
    var schedule = schedule("");
    elapsed = EVERY.multipliedBy(2);
    assertFalse(schedule.poll());
    assertEquals(1, status(schedule).getFailures());
    assertTrue(status(schedule).getError().contains("backup.key_file"));
    assertEquals(List.of(encrypted.id()), ids());
  }

  @Test
  void backsUpAtOnceWhenAForcedPromotionLostTheLatestBackup() throws Exception {
    Backup kept = manualBackup();
    Backup lost = manualBackup();
    node.close();
    node = SourceNode.inEpoch(2, temp.resolve("promoted"), backups, kept);
    node.put("key", "in epoch 2");
    var first = new Lineage.Ancestor(SourceNode.GROUP, 1, kept.term(), kept.index(), false);
    var founding = ReplicaSet.electing("n2", Set.of("n2"), true, 2);
    var lineage = new Lineage(UUID.randomUUID().toString(), List.of(first), founding, List.of());
    group = new GroupSpec(SourceNode.GROUP, 2, List.of(), lineage);

    var schedule = schedule("");
    assertTrue(schedule.poll());
    Backup made = backups.newest();
    assertNotEquals(lost, made);
    assertEquals(List.of(lost.id()), backups.abandonedSince(kept));
    node.put("key", "later");
    assertTrue(schedule.poll());
    assertEquals(made, backups.newest());
  }

  @Test
  void aRunningClusterTakesItsTimelineBackFromARestoreTest() throws Exception {
    Backup old = manualBackup();
    Backup recent = manualBackup();
    assertTrue(new Restore(backups, old).recordNewCluster(UUID.randomUUID().toString()));
    assertEquals(old, backups.newest());

    assertTrue(schedule("").poll());
    assertEquals(recent.index(), backups.newest().index());
    assertEquals(List.of(), backups.abandonedSince(old));
  }

  private Backup manualBackup() throws Exception {
    node.put("key", "manual");
    return new BackupRun(backups, node).run(node.asSource()).backup();
  }

  private List<String> ids() throws IOException {
    return backups.list().stream().map(Backups.Listed::id).toList();
  }

  private static BackupStatus status(BackupSchedule schedule) {
    return schedule.status().orElseThrow();
  }

  private BackupSchedule schedule(String reportUrl) {
    return new BackupSchedule(
        new NodeConfig.Backup("repository", EVERY, 1, 0, "", reportUrl),
        () -> Optional.of(new BackupSchedule.Turn(node.asSource(), group, 0)),
        new BackupSchedule.Environment() {
          @Override
          public Backups open() {
            return new Backups(recordingRepository(), Progress.NONE);
          }

          @Override
          public BackupRun.Made run(Backups to, BackupRun.Source from, BackupRun.Options options)
              throws IOException, InterruptedException {
            return new BackupRun(to, node, options).run(from);
          }
        },
        () -> Instant.now().plus(elapsed));
  }

  private BackupPlace recordingRepository() {
    var directory = new FolderPlace(temp.resolve("repository"));
    return (BackupPlace)
        Proxy.newProxyInstance(
            BackupPlace.class.getClassLoader(),
            new Class<?>[] {BackupPlace.class},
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
