package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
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
 * Runs random histories against real states and a real repository, and compares the repository with
 * a model in which a timeline is simply a list of backups.
 */
class BackupHistoryTest {
  private static final int HISTORIES = Boolean.getBoolean("quorate.full") ? 40 : 2;
  private static final int STEPS = 30;

  /** Key 0 stands for no encryption. */
  private static final int KEYS = 3;

  @Test
  void theDefaultIsTheLatestBackupOfTheCurrentTimelineAndSurvivesPruning(@TempDir Path temp)
      throws Exception {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("BackupHistoryTest: -Dquorate.seed=" + seed);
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

  /** A backup in the model, with the ids of the backups that preceded it on its timeline. */
  private record Made(BackupManifest backup, int key, boolean scheduled, List<String> ancestors) {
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

    // The model.
    private final List<Made> existing = new ArrayList<>();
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
      existing.add(new Made(backup, key, options.scheduled(), List.copyOf(timeline)));
      timeline.add(backup.id());
      return backup;
    }

    private void changeKey() throws Exception {
      key = (key + 1 + random.nextInt(KEYS - 1)) % KEYS;
      var refused = assertThrows(RequestException.class, () -> create(false));
      assertEquals(ErrorCode.REFUSED, refused.error().getCode());
      create(true);
    }

    /** An unrecorded restore looks to the repository like a forced promotion or a recovery. */
    private void restoreInPlace(boolean recorded) throws Exception {
      List<Made> own = existing.stream().filter(this::isOfThisCluster).toList();
      if (own.isEmpty()) {
        return;
      }
      Made chosen = own.get(random.nextInt(own.size()));
      steps.add("restore %s in place, recorded: %b".formatted(chosen.id(), recorded));
      BackupStore backups = open(chosen.key);
      switchTo(SourceNode.inEpoch(++epoch, newDirectory(), backups, chosen.backup), chosen);
      if (recorded) {
        new RestoreJob(backups, chosen.backup).recordInPlace(epoch);
      } else {
        create(false);
      }
    }

    /** A restore from a read-only repository is unrecorded. */
    private void restoreIntoNewCluster(boolean recorded) throws Exception {
      Made chosen = existing.get(random.nextInt(existing.size()));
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

    private void switchTo(SourceNode restored, Made from) {
      node.close();
      node = restored;
      timeline.clear();
      timeline.addAll(from.ancestors);
      timeline.add(from.id());
    }

    private void createAndPruneScheduled() throws Exception {
      BackupManifest made = create(BackupJob.Options.scheduled(0));
      int keep = 1 + random.nextInt(2);
      steps.add("prune scheduled backups, keep " + keep);
      checkPruned(
          open(key).pruneScheduled(keep, made),
          keep,
          each -> each.scheduled && isOfThisCluster(each),
          false);
    }

    private void prune() throws IOException {
      int keep = 1 + random.nextInt(3);
      boolean unreadable = random.nextBoolean();
      steps.add("prune, keep %d, unreadable: %b".formatted(keep, unreadable));
      checkPruned(open(key).prune(keep, unreadable), keep, _ -> true, unreadable);
    }

    /** A backup expires once {@code keep} later ones on the timeline can be restored. */
    private void checkPruned(
        BackupStore.Pruned pruned, int keep, Predicate<Made> scope, boolean unreadable) {
      List<String> expected = new ArrayList<>();
      int later = 0;
      for (Made each : existing.reversed()) {
        if (scope.test(each) && later >= keep && (unreadable || each.key == key)) {
          expected.add(each.id());
        } else if (scope.test(each) && each.key == key && timeline.contains(each.id())) {
          later++;
        }
      }
      assertEquals(expected.reversed(), pruned.backups());
      existing.removeIf(each -> expected.contains(each.id()));
    }

    void check() throws IOException {
      Made latest =
          existing.stream()
              .filter(each -> each.id().equals(timeline.getLast()))
              .findAny()
              .orElseThrow(() -> new AssertionError("the latest backup was pruned"));
      assertEquals(latest.backup, open(latest.key).newest());
      assertThrows(RequestException.class, () -> open((latest.key + 1) % KEYS).newest());
      for (int with = 0; with < KEYS; with++) {
        List<BackupStore.Listed> listed = open(with).list();
        assertEquals(existing.size(), listed.size());
        for (int i = 0; i < listed.size(); i++) {
          Made made = existing.get(i);
          assertEquals(made.id(), listed.get(i).id());
          assertEquals(!timeline.contains(made.id()), listed.get(i).abandoned(), made.id());
          assertTrue(listed.get(i).isWhole() == (made.key == with), listed.get(i)::problem);
        }
      }
    }

    private boolean isOfThisCluster(Made made) {
      return made.backup.groupId().equals(node.asSource().groupId());
    }

    private Path newDirectory() throws IOException {
      return Files.createTempDirectory(temp, "node");
    }

    private BackupStore open(int with) throws IOException {
      Path keyFile =
          with == 0 ? null : Files.writeString(temp.resolve("key"), ("" + with).repeat(64));
      return BackupStore.at(temp.resolve("repository").toString(), keyFile, ProgressListener.NONE);
    }

    @Override
    public void close() {
      node.close();
    }
  }
}
