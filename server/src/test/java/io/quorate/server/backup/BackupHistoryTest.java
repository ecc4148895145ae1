package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.config.NodeConfig;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs random sequences of backups, restores and prunes against a real repository, and compares the
 * result with a simple model. The model represents each cluster's history (its timeline) as a list
 * of backups.
 */
class BackupHistoryTest {
  private static final int HISTORIES = TestScale.of(1, 2, 40);
  private static final int STEPS = 30;

  /** The number of encryption keys to choose from, including key 0, which means no encryption. */
  private static final int KEYS = 3;

  @Test
  void theDefaultIsTheLatestBackupOfTheCurrentTimelineAndSurvivesPruning(@TempDir Path temp)
      throws Exception {
    long seed = TestSeed.value();
    var random = new Random(seed);
    for (int i = 0; i < HISTORIES; i++) {
      var history = new History(Files.createDirectory(temp.resolve("history" + i)), random);
      try (history) {
        history.create(false);
        for (int step = 0; step < STEPS; step++) {
          history.step();
          history.check();
        }
      } catch (AssertionError | Exception e) {
        throw new AssertionError("-Dquorate.seed=%d: %s".formatted(seed, history.steps), e);
      }
    }
  }

  /**
   * A backup in the test's model, with the IDs of the earlier backups in the same cluster history.
   */
  private record ModelBackup(
      BackupManifest backup, int key, boolean scheduled, List<String> ancestors) {
    String id() {
      return backup.id();
    }
  }

  private static final class History implements AutoCloseable {
    private final Path temp;
    private final Random random;
    private final List<String> steps = new ArrayList<>();
    private SourceNode node;
    private long epoch = 1;

    // The following fields model the expected contents of the backup repository.
    private final List<ModelBackup> existing = new ArrayList<>();
    private final List<String> timeline = new ArrayList<>();
    private int key;

    History(Path temp, Random random) throws IOException {
      this.temp = temp;
      this.random = random;
      this.key = random.nextInt(KEYS);
      this.node = new SourceNode(temp.resolve("first"));
    }

    void step() throws Exception {
      switch (random.nextInt(12)) {
        case 0, 1, 2 -> create(false);
        case 3 -> changeKey();
        case 4, 5 -> restoreInPlace(true);
        case 6 -> restoreInPlace(false);
        case 7, 8 -> restoreIntoNewCluster(random.nextInt(3) > 0);
        case 9 -> createAndPruneScheduled();
        default -> prune();
      }
    }

    void create(boolean changeKey) throws Exception {
      create(new BackupJob.Options(false, changeKey, 0));
    }

    private BackupManifest create(BackupJob.Options options) throws Exception {
      node.put("key", "step " + steps.size());
      BackupManifest backup = new BackupJob(open(key), node, options).run(node.asSource()).backup();
      steps.add("create %s with key %d".formatted(backup.id(), key));
      existing.add(new ModelBackup(backup, key, options.scheduled(), List.copyOf(timeline)));
      timeline.add(backup.id());
      return backup;
    }

    private void changeKey() throws Exception {
      key = (key + 1 + random.nextInt(KEYS - 1)) % KEYS;
      var rejected = assertThrows(RequestException.class, () -> create(false));
      assertEquals(ErrorCode.REFUSED, rejected.error().getCode());
      create(true);
    }

    /**
     * Restores a random backup into the running cluster. If {@code recorded} is false, the restore
     * is not written to the repository's catalog, which simulates other ways of losing log entries,
     * such as a forced promotion.
     */
    private void restoreInPlace(boolean recorded) throws Exception {
      List<ModelBackup> candidates = existing.stream().filter(this::isOfThisCluster).toList();
      if (candidates.isEmpty()) {
        return;
      }
      ModelBackup chosen = candidates.get(random.nextInt(candidates.size()));
      steps.add("restore %s in place, recorded: %b".formatted(chosen.id(), recorded));
      BackupStore backups = open(chosen.key);
      switchTo(SourceNode.inEpoch(++epoch, newDirectory(), backups, chosen.backup), chosen);
      if (recorded) {
        new RestoreJob(backups, chosen.backup).recordInPlace(epoch);
      } else {
        create(false);
      }
    }

    /**
     * Restores a random backup into a new cluster. If {@code recorded} is false, the restore is not
     * written to the repository's catalog, as happens with a read-only repository.
     */
    private void restoreIntoNewCluster(boolean recorded) throws Exception {
      ModelBackup chosen = existing.get(random.nextInt(existing.size()));
      steps.add("restore %s into a new cluster, recorded: %b".formatted(chosen.id(), recorded));
      Path data = newDirectory();
      var config =
          NodeConfig.load(
              null,
              Map.of(),
              Map.of(
                  "node.name", "n1", "node.data_dir", data + "", "members", "n1=127.0.0.1:7400"));
      var restore = new RestoreJob(open(chosen.key), chosen.backup);
      String group = restore.into(List.of(config));
      epoch = 1;
      switchTo(new SourceNode(data.resolve("groups").resolve(group), group, 2), chosen);
      if (recorded) {
        restore.recordNewCluster(group);
      } else {
        create(false);
      }
    }

    private void switchTo(SourceNode restored, ModelBackup from) {
      node.close();
      node = restored;
      timeline.clear();
      timeline.addAll(from.ancestors);
      timeline.add(from.id());
    }

    private void createAndPruneScheduled() throws Exception {
      BackupManifest created = create(BackupJob.Options.scheduled(0));
      int keep = 1 + random.nextInt(2);
      steps.add("prune scheduled backups, keep " + keep);
      checkPruned(
          open(key).pruneScheduled(keep, created),
          keep,
          candidate -> candidate.scheduled && isOfThisCluster(candidate),
          false);
    }

    private void prune() throws IOException {
      int keep = 1 + random.nextInt(3);
      boolean unreadable = random.nextBoolean();
      steps.add("prune, keep %d, unreadable: %b".formatted(keep, unreadable));
      checkPruned(open(key).prune(keep, unreadable), keep, _ -> true, unreadable);
    }

    /**
     * Checks that a prune deleted the expected backups. A backup expires once the cluster's history
     * has {@code keep} newer restorable backups.
     */
    private void checkPruned(
        BackupStore.Pruned pruned, int keep, Predicate<ModelBackup> scope, boolean unreadable) {
      List<String> expected = new ArrayList<>();
      int later = 0;
      for (ModelBackup candidate : existing.reversed()) {
        if (scope.test(candidate) && later >= keep && (unreadable || candidate.key == key)) {
          expected.add(candidate.id());
        } else if (scope.test(candidate)
            && candidate.key == key
            && timeline.contains(candidate.id())) {
          later++;
        }
      }
      assertEquals(expected.reversed(), pruned.backups());
      existing.removeIf(candidate -> expected.contains(candidate.id()));
    }

    void check() throws IOException {
      ModelBackup latest =
          existing.stream()
              .filter(candidate -> candidate.id().equals(timeline.getLast()))
              .findAny()
              .orElseThrow(() -> new AssertionError("the latest backup was pruned"));
      assertEquals(latest.backup, new BackupFinder(open(latest.key)).newest());
      assertThrows(
          RequestException.class, () -> new BackupFinder(open((latest.key + 1) % KEYS)).newest());
      for (int keyNumber = 0; keyNumber < KEYS; keyNumber++) {
        List<BackupStore.Listed> listed = open(keyNumber).list();
        assertEquals(existing.size(), listed.size());
        for (int i = 0; i < listed.size(); i++) {
          ModelBackup created = existing.get(i);
          assertEquals(created.id(), listed.get(i).id());
          assertEquals(!timeline.contains(created.id()), listed.get(i).abandoned(), created.id());
          assertTrue(
              listed.get(i).isRestorable() == (created.key == keyNumber), listed.get(i)::problem);
        }
      }
    }

    private boolean isOfThisCluster(ModelBackup created) {
      return created.backup.groupId().equals(node.asSource().groupId());
    }

    private Path newDirectory() throws IOException {
      return Files.createTempDirectory(temp, "node");
    }

    private BackupStore open(int keyNumber) throws IOException {
      Path keyFile =
          keyNumber == 0
              ? null
              : Files.writeString(temp.resolve("key"), ("" + keyNumber).repeat(64));
      return BackupStore.open(
          temp.resolve("repository").toString(), keyFile, ProgressListener.NONE);
    }

    @Override
    public void close() {
      node.close();
    }
  }
}
