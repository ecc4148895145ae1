package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command.ClientOperation;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.TestOperations;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.RepositoryFormat;
import io.quorate.server.backup.repository.RepositoryLockedException;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupStoreTest {
  private static final boolean FULL = TestScale.isFull();
  private static final int UNDER_LOAD = FULL ? 100 : 5;

  @TempDir Path temp;
  private SourceNode node;
  private Path repositoryDir;
  private BackupStore backups;

  @BeforeEach
  void open() throws IOException {
    node = new SourceNode(temp.resolve("n2"));
    repositoryDir = temp.resolve("place");
    backups = BackupStore.open(repositoryDir.toString(), null, ProgressListener.NONE);
    for (int i = 0; i < 100; i++) {
      node.put("key" + i, "value".repeat(100));
    }
  }

  @AfterEach
  void close() {
    node.close();
  }

  private BackupJob.Result backup() throws Exception {
    return new BackupJob(backups, node).run(node.asSource());
  }

  private NodeConfig config(String name) {
    return NodeConfig.load(
        null,
        Map.of(),
        Map.of(
            "node.name",
            name,
            "node.data_dir",
            temp.resolve("restored").resolve(name).toString(),
            "listen.base_port",
            name.equals("n1") ? "7400" : "7410",
            "members",
            "n1=127.0.0.1:7400,n2=127.0.0.1:7410"));
  }

  private static RequestException failure(org.junit.jupiter.api.function.Executable action) {
    return assertThrows(RequestException.class, action);
  }

  @Test
  void eachBackupUnderLoadRestoresToTheDigestOfItsIndex() throws Exception {
    var done = new AtomicBoolean();
    Thread writer =
        Thread.ofPlatform()
            .start(() -> {
              for (int i = 0; !done.get(); i++) {
                node.put("key" + i % 5000, "written as number " + i);
              }
            });
    try {
      for (int i = 0; i < UNDER_LOAD; i++) {
        BackupManifest backup = backup().backup();
        assertEquals(node.digests.get(backup.index()), backup.digest(), backup.id());
        backups.verify(backup);
      }
    } finally {
      done.set(true);
      writer.join();
    }
    assertEquals(
        UNDER_LOAD, backups.list().stream().filter(BackupStore.Listed::isRestorable).count());
  }

  @Test
  void aRestoreCreatesANewClusterWithTheSameData() throws Exception {
    BackupManifest backup = backup().backup();
    String group = new RestoreJob(backups, backup).into(List.of(config("n1"), config("n2")));
    backups.verify(backup);
    DurableFiles.deleteTree(repositoryDir);
    for (String name : List.of("n1", "n2")) {
      try (var directory =
          DataDirectory.open(temp.resolve("restored").resolve(name), "quorate", name)) {
        assertEquals(group, directory.enteredGroup().orElseThrow().groupId());
        assertEquals(2, directory.enteredGroup().orElseThrow().voters().size());
        try (Engine engine =
                Engine.open(directory.groupDirectory(group).state(), StoreOptions.SMALL);
            StateView view = engine.view()) {
          assertEquals(backup.index(), engine.applied().index());
          assertEquals(backup.digest(), engine.digest().root());
          assertTrue(view.nodes().isEmpty());
          assertTrue(view.get(Bytes.utf8("key7")).isPresent());
          assertEquals(List.of(), view.changes(1, 10));
        }
      }
    }
  }

  @Test
  void reportsACorruptOrMissingFileAndRestoresNothing() throws Exception {
    BackupManifest backup = backup().backup();
    long seed = TestSeed.value();
    var random = new Random(seed);
    for (BackupManifest.Content file : backup.files()) {
      Path object = repositoryDir.resolve(file.object());
      byte[] good = Files.readAllBytes(object);
      byte[] bad = good.clone();
      bad[random.nextInt(bad.length)] ^= (byte) (1 + random.nextInt(255));
      Files.write(object, bad);
      assertErrorNamesFile(backup, file, "seed " + seed);
      Files.write(object, Arrays.copyOf(good, good.length - 1));
      assertErrorNamesFile(backup, file, "its last byte is missing");
      Files.delete(object);
      assertErrorNamesFile(backup, file, "seed " + seed);
      assertEquals(file.object() + " is missing", backups.list().getFirst().problem());
      Files.write(object, good);
    }
    backups.verify(backup);
  }

  private void assertErrorNamesFile(BackupManifest backup, BackupManifest.Content file, String seed)
      throws IOException {
    for (RequestException failure :
        List.of(
            failure(() -> backups.verify(backup)),
            failure(() -> new RestoreJob(backups, backup).into(List.of(config("n1")))))) {
      assertEquals(ErrorCode.DATA_CORRUPT, failure.error().getCode());
      assertTrue(failure.error().getMessage().contains(file.object()), seed + ": " + failure);
    }
    try (var remaining = Files.list(temp.resolve("restored/n1"))) {
      assertEquals(List.of(), remaining.toList());
    }
  }

  @Test
  void reportsACorruptManifest() throws Exception {
    BackupManifest backup = backup().backup();
    Path manifest = repositoryDir.resolve(backups.list().getFirst().name());
    Files.writeString(
        manifest, Files.readString(manifest).replace("\"keys\" : 100", "\"keys\" : 101"));
    assertFalse(backups.list().getFirst().isRestorable());
    RequestException failure = failure(new BackupFinder(backups)::newest);
    assertTrue(failure.error().getMessage().contains(backup.id()), failure::toString);
  }

  @Test
  void rejectsPathTraversalInManifestFileNames() throws Exception {
    BackupManifest backup = backup().backup();
    String json = new String(backup.toJson(), StandardCharsets.UTF_8);
    for (String name : List.of("../../evil", "/etc/passwd", "a/b")) {
      byte[] crafted =
          json.replace("\"CURRENT\"", "\"" + name + "\"").getBytes(StandardCharsets.UTF_8);
      Files.write(
          repositoryDir.resolve(BackupStore.manifestName("29991231-000000-1", crafted)), crafted);
      var listed = backups.list().getLast();
      assertTrue(listed.problem().contains("not a plain file name"), listed.problem());
      Files.delete(repositoryDir.resolve(listed.name()));
    }
  }

  @Test
  void rejectsPathTraversalInManifestObjectNames() throws Exception {
    BackupManifest backup = backup().backup();
    for (String object : List.of("../../../etc/passwd", "http://169.254.169.254/")) {
      String sha256 = backup.files().getFirst().sha256();
      var rejected = assertThrows(IOException.class, () -> changed(backup, sha256, object));
      assertTrue(rejected.toString().contains("has an invalid SHA-256"), rejected::toString);
    }
  }

  /**
   * Every file has a valid checksum, but the manifest records the wrong state digest or log index.
   */
  @Test
  void doesNotRestoreAStateThatDiffersFromItsManifest() throws Exception {
    BackupManifest backup = backup().backup();
    for (BackupManifest other :
        List.of(
            changed(backup, backup.digest(), "0".repeat(32)),
            changed(backup, "\"index\" : 100", "\"index\" : 101"))) {
      RequestException failure =
          failure(() -> new RestoreJob(backups, other).into(List.of(config("n1"), config("n2"))));
      assertTrue(
          failure.error().getMessage().contains("its manifest specifies"), failure::toString);
      for (String name : List.of("n1", "n2")) {
        try (var remaining = Files.list(temp.resolve("restored").resolve(name))) {
          assertEquals(List.of(), remaining.toList());
        }
      }
    }
  }

  private static BackupManifest changed(BackupManifest backup, String text, String replacement)
      throws IOException {
    String json = new String(backup.toJson(), StandardCharsets.UTF_8);
    return BackupManifest.parse(json.replace(text, replacement).getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void aFullRepositoryFailsTheBackupAndKeepsExistingOnes() throws Exception {
    BackupManifest first = backup().backup();
    node.put("key", "later");
    for (String rejected : List.of(Repository.OBJECTS, "backups/")) {
      var full =
          (Repository)
              Proxy.newProxyInstance(
                  Repository.class.getClassLoader(),
                  new Class<?>[] {Repository.class},
                  (_, method, arguments) -> {
                    if (method.getName().equals("put")
                        && arguments[0].toString().startsWith(rejected)) {
                      throw new IOException("No space left on device");
                    }
                    return method.invoke(backups.repository(), arguments);
                  });
      var run = new BackupJob(new BackupStore(full, ProgressListener.NONE), node);
      assertThrows(IOException.class, () -> run.run(node.asSource()));
      assertEquals(
          List.of(first.id()), backups.list().stream().map(BackupStore.Listed::id).toList());
      backups.verify(first);
    }
    backups.verify(backup().backup());
  }

  @Test
  void reportsAnUnwritableRepository() throws Exception {
    Files.createFile(repositoryDir);
    var failure = assertThrows(IOException.class, this::backup);
    assertEquals(
        "cannot create backup directory %s: %s: file exists"
            .formatted(repositoryDir, repositoryDir),
        failure.getMessage());
  }

  @Test
  void rejectsABackupInANewerFormat() throws Exception {
    byte[] json = backup().backup().toJson();
    byte[] later =
        new String(json, StandardCharsets.UTF_8)
            .replace("\"format\" : 1", "\"format\" : 2")
            .getBytes(StandardCharsets.UTF_8);
    Files.write(repositoryDir.resolve(BackupStore.manifestName("29991231-000000-1", later)), later);
    RequestException failure = failure(new BackupFinder(backups)::newest);
    assertTrue(failure.error().getMessage().contains("newer version"), failure::toString);
    assertEquals(0, backups.prune(1, false).files(), "an unreadable manifest may need any object");
    BackupManifest entries =
        BackupManifest.parse(
            new String(json, StandardCharsets.UTF_8)
                .replaceFirst("\"state_format\" : \\d+", "\"state_format\" : 99")
                .getBytes(StandardCharsets.UTF_8));
    failure = failure(() -> new RestoreJob(backups, entries).into(List.of(config("n1"))));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertEquals(
        failure.error(),
        failure(() -> new RestoreJob(backups, entries).dryRun(config("n1"))).error());
  }

  @Test
  void anOlderBackupCanBeChosenIfTheNewestIsUnreadable() throws Exception {
    BackupManifest backup = backup().backup();
    Files.write(
        repositoryDir.resolve(BackupStore.manifestName("29991231-000000-1", new byte[9])),
        new byte[9]);
    assertThrows(RequestException.class, new BackupFinder(backups)::newest);
    assertEquals(
        backup.id(),
        new BackupFinder(backups).newest("--id", entry -> entry.id().equals(backup.id())).id());
  }

  /**
   * A cluster that is recreated after data loss is empty at first. Its backups must not cause those
   * of the original cluster to be pruned.
   */
  @Test
  void backupsOfAnotherClusterDoNotReplaceExistingOnes() throws Exception {
    BackupManifest backup = backup().backup();
    byte[] other =
        new String(backup.toJson(), StandardCharsets.UTF_8)
            .replace(backup.id(), "29991231-000000-1")
            .replace("\"" + backup.groupId() + "\"", "\"00000000-0000-4000-8000-000000000000\"")
            .getBytes(StandardCharsets.UTF_8);
    Files.write(repositoryDir.resolve(BackupStore.manifestName("29991231-000000-1", other)), other);
    assertEquals(ErrorCode.REFUSED, failure(new BackupFinder(backups)::newest).error().getCode());
    assertEquals(List.of(), backups.prune(1, false).backups());
  }

  @Test
  void aBackupWithAFutureTimestampIsNotTheNewest() throws Exception {
    BackupManifest early = backup().backup();
    byte[] ahead =
        new String(early.toJson(), StandardCharsets.UTF_8)
            .replace(early.id(), "29991231-000000-1")
            .getBytes(StandardCharsets.UTF_8);
    Files.write(repositoryDir.resolve(BackupStore.manifestName("29991231-000000-1", ahead)), ahead);
    node.put("key", "later");
    BackupManifest last = backup().backup();
    assertEquals(last.id(), new BackupFinder(backups).newest().id());
    assertEquals(2, backups.prune(1, false).backups().size());
    assertEquals(last.id(), new BackupFinder(backups).newest().id());
  }

  @Test
  void prunesNothingIfManifestsCannotBeListed() throws Exception {
    BackupManifest backup = backup().backup();
    Path list = repositoryDir.resolve("backups");
    Files.move(list, repositoryDir.resolve("elsewhere"));
    assertEquals(0, backups.prune(1, false).files());
    Files.createFile(list);
    assertThrows(IOException.class, () -> backups.prune(1, false));
    Files.delete(list);
    Files.move(repositoryDir.resolve("elsewhere"), list);
    backups.verify(backup);
  }

  @Test
  void reportsAnUnreadableFile() throws Exception {
    BackupManifest backup = backup().backup();
    BackupManifest.Content file = backup.files().getFirst();
    Files.delete(repositoryDir.resolve(file.object()));
    Files.createDirectory(repositoryDir.resolve(file.object()));
    RequestException failure = failure(() -> backups.verify(backup));
    assertTrue(failure.error().getMessage().contains(file.object()), failure::toString);
  }

  @Test
  void aDryRunChangesNothingAndReportsAnInterruptedRestore() throws Exception {
    var restore = new RestoreJob(backups, backup().backup());
    restore.dryRun(config("n1"));
    assertFalse(Files.exists(temp.resolve("restored")));

    Files.createDirectories(temp.resolve("restored/n1/groups"));
    RequestException failure = failure(() -> restore.dryRun(config("n1")));
    assertTrue(failure.error().getMessage().contains("an interrupted restore"), failure::toString);
  }

  @Test
  void doesNotRestoreIntoANonEmptyDirectory() throws Exception {
    BackupManifest backup = backup().backup();
    Path dataDir = temp.resolve("restored/n1");
    Files.createDirectories(dataDir);
    Files.writeString(dataDir.resolve("node.json"), "{}");
    RequestException failure =
        failure(() -> new RestoreJob(backups, backup).into(List.of(config("n2"), config("n1"))));
    assertEquals(ErrorCode.REFUSED, failure.error().getCode());
    assertEquals("{}", Files.readString(dataDir.resolve("node.json")));
    assertFalse(Files.exists(temp.resolve("restored/n2/groups")));
  }

  @Test
  void anUnchangedStateIsNotCopiedAgain() throws Exception {
    backup();
    BackupJob.Result second = backup();
    assertTrue(
        second.copiedBytes() < second.backup().sizeBytes() / 10,
        second.copiedBytes() + " of " + second.backup().sizeBytes());
  }

  /**
   * Checks that a second backup is incremental even right after a bulk load, when RocksDB is about
   * to compact the files of the first backup.
   */
  @Test
  void aChangeOfOnePercentAfterAnImportCopiesATenthAtMost() throws Exception {
    long seed = TestSeed.value();
    var random = new Random(seed);
    int keys = FULL ? 1_000_000 : 50_000;
    try (var filled =
        new SourceNode(temp.resolve("n3"), FULL ? StoreOptions.DEFAULT : StoreOptions.SMALL)) {
      putAll(filled, random, random.ints(0, 1 << 30).distinct().limit(keys).toArray());
      BackupJob.Result first = new BackupJob(backups, filled).run(filled.asSource());
      int[] changedKeys = random.ints(0, keys).distinct().limit(keys / 100).toArray();
      putAll(filled, random, changedKeys);
      BackupJob.Result second = new BackupJob(backups, filled).run(filled.asSource());
      System.out.printf(
          "%d of %d bytes are new in the second backup, %d in the first%n",
          second.copiedBytes(), second.backup().sizeBytes(), first.copiedBytes());
      assertTrue(
          second.copiedBytes() <= second.backup().sizeBytes() / 10,
          () -> "seed %d: copied %d".formatted(seed, second.copiedBytes()));
    }
  }

  private static void putAll(SourceNode to, Random random, int[] keys) {
    var puts = new ArrayList<ClientOperation>();
    for (int key : keys) {
      byte[] value = new byte[256];
      random.nextBytes(value);
      puts.add(TestOperations.put(Bytes.utf8("key" + key), Bytes.wrap(value)));
      if (puts.size() == 100) {
        to.put(puts);
        puts.clear();
      }
    }
    to.put(puts);
  }

  @Test
  void theNextBackupReplacesACorruptFile() throws Exception {
    BackupManifest first = backup().backup();
    for (BackupManifest.Content file : first.files()) {
      Files.write(repositoryDir.resolve(file.object()), new byte[(int) file.sizeBytes()]);
    }
    backups.verify(backup().backup());
  }

  @Test
  void theNextBackupReplacesACorruptEncryptedFile() throws Exception {
    backups = BackupStore.open(repositoryDir.toString(), key("key", "a"), ProgressListener.NONE);
    backup();
    for (String object : new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet()) {
      byte[] bytes = Files.readAllBytes(repositoryDir.resolve(object));
      bytes[bytes.length / 2]++;
      Files.write(repositoryDir.resolve(object), bytes);
    }
    backups.verify(backup().backup());
  }

  @Test
  void anInterruptedRunLeavesNoBackupAndTheNextOneSucceeds() throws Exception {
    node.filesLeft.set(2);
    assertThrows(IOException.class, this::backup);
    assertEquals(List.of(), backups.list());
    assertFalse(Files.exists(repositoryDir.resolve("incoming")));
    node.filesLeft.set(Integer.MAX_VALUE);
    backups.verify(backup().backup());
  }

  @Test
  void prunesTheFilesOfAKilledFirstBackupButNotOfARunningOne() throws Exception {
    Repository repository = backups.repository();
    String object = Repository.OBJECTS + "a".repeat(64);
    repository.write(object, new byte[1]);
    repository.write("incoming/file", new byte[1]);
    backups.prune(1, false);
    assertTrue(repository.contains(object) && repository.contains("incoming/file"), "no marker");

    RepositoryFormat.mark(repository);
    try (var _ = repository.lock(Repository.Operation.BACKUP)) {
      assertThrows(RepositoryLockedException.class, () -> backups.prune(1, false));
    }
    assertEquals(1, backups.prune(1, false).files());
    assertFalse(repository.contains(object) || repository.contains("incoming"));
  }

  @Test
  void prunesNothingIfTheLatestBackupIsCorrupt() throws Exception {
    node.put("round", "first");
    BackupManifest good = backup().backup();
    node.put("round", "second");
    BackupManifest.Content newFile =
        backup().backup().files().stream()
            .filter(file -> file.name().endsWith(".sst") && !good.files().contains(file))
            .findFirst()
            .orElseThrow();
    Files.write(
        repositoryDir.resolve(newFile.object()), new byte[Math.toIntExact(newFile.sizeBytes())]);

    RequestException failure = failure(() -> backups.prune(1, false));

    assertTrue(failure.error().getMessage().contains(newFile.object()), failure::toString);
    backups.verify(good);
    backups.verify(backup().backup());
    assertEquals(2, backups.prune(1, false).backups().size());
  }

  @Test
  void pruningKeepsTheObjectsOfRemainingBackups() throws Exception {
    for (int i = 0; i < 4; i++) {
      node.put("round", "number " + i);
      backup();
    }
    BackupStore.Pruned pruned = backups.prune(2, false);
    assertEquals(2, pruned.backups().size());
    assertTrue(pruned.files() > 0);
    for (BackupStore.Listed remaining : backups.list()) {
      backups.verify(java.util.Objects.requireNonNull(remaining.backup()));
    }
    assertEquals(0, backups.prune(2, false).files());
  }

  @Test
  void anEncryptedBackupRequiresItsKey() throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "0123456789abcdef".repeat(4) + "\n");
    Path other = Files.writeString(temp.resolve("other"), "f".repeat(64));
    BackupStore plain = backups;
    backups = BackupStore.open(repositoryDir.toString(), key, ProgressListener.NONE);
    BackupManifest backup = backup().backup();
    backups.verify(backup);
    assertTrue(backup().copiedBytes() < backup.sizeBytes() / 10, "copied again");
    assertTrue(plain.list().getFirst().problem().contains("no key was given"));
    assertTrue(
        failure(() ->
                new BackupFinder(plain)
                    .newest("--id " + backup.id(), entry -> entry.id().equals(backup.id())))
            .error()
            .getMessage()
            .contains("no key was given"));
    BackupStore wrongKeyStore =
        BackupStore.open(repositoryDir.toString(), other, ProgressListener.NONE);
    assertTrue(wrongKeyStore.list().getFirst().problem().contains("another key"));
    assertEquals(ErrorCode.REFUSED, failure(() -> wrongKeyStore.prune(1, false)).error().getCode());
    for (String name : new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet()) {
      byte[] bytes = Files.readAllBytes(repositoryDir.resolve(name));
      bytes[bytes.length / 2]++;
      Files.write(repositoryDir.resolve(name), bytes);
    }
    assertEquals(ErrorCode.DATA_CORRUPT, failure(() -> backups.verify(backup)).error().getCode());
  }

  @Test
  void prunesBackupsWithAnotherKeyOnlyOnRequest() throws Exception {
    backups = BackupStore.open(repositoryDir.toString(), key("former", "a"), ProgressListener.NONE);
    backup();
    Set<String> former = new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet();
    // Backup IDs sort by second and then by log index, so this write makes the next backup sort
    // later.
    node.put("key", "later");
    backups =
        BackupStore.open(repositoryDir.toString(), key("present", "b"), ProgressListener.NONE);
    new BackupJob(backups, node, new BackupJob.Options(false, true, 0)).run(node.asSource());
    assertEquals(0, backups.prune(2, true).files());
    BackupStore.Pruned pruned = backups.prune(1, false);
    assertEquals(List.of(), pruned.backups(), "they may be another cluster's");
    assertEquals(1, pruned.unreadable().size());
    assertTrue(
        new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet().containsAll(former));
    assertEquals(former.size(), backups.prune(1, true).files());
    assertTrue(
        Collections.disjoint(
            former, new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet()));
    backups.verify(new BackupFinder(backups).newest());
  }

  @Test
  void rejectsAKeyMismatchBeforeWritingAnything() throws Exception {
    Path[] keys = {null, key("first", "a"), key("second", "b")};
    for (int used = 0; used < keys.length; used++) {
      Path repository = temp.resolve("repository" + used);
      backups = BackupStore.open(repository.toString(), keys[used], ProgressListener.NONE);
      backup();
      var objects = new FileRepository(repository).list(Repository.OBJECTS);
      for (int given : List.of((used + 1) % keys.length, (used + 2) % keys.length)) {
        backups = BackupStore.open(repository.toString(), keys[given], ProgressListener.NONE);
        assertEquals(ErrorCode.REFUSED, failure(this::backup).error().getCode());
        assertEquals(
            ErrorCode.REFUSED, failure(new BackupFinder(backups)::newest).error().getCode());
        assertEquals(ErrorCode.REFUSED, failure(() -> backups.prune(1, true)).error().getCode());
        assertEquals(objects, new FileRepository(repository).list(Repository.OBJECTS));
      }
    }
  }

  /**
   * Some S3 servers delete an existing object as soon as a new upload with the same name begins.
   */
  @Test
  void anObjectThatAConcurrentBackupStoredIsNotUploadedAgain() throws Exception {
    backup();
    Set<String> stored = new FileRepository(repositoryDir).list(Repository.OBJECTS).keySet();
    // Delete the manifest, so that the stored objects appear to belong to an unfinished backup.
    Files.delete(repositoryDir.resolve(backups.list().getFirst().name()));
    var guarded =
        (Repository)
            Proxy.newProxyInstance(
                Repository.class.getClassLoader(),
                new Class<?>[] {Repository.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("put")) {
                    assertFalse(stored.contains(arguments[0].toString()), "uploaded again");
                  }
                  return method.invoke(new FileRepository(repositoryDir), arguments);
                });
    backups.verify(
        new BackupJob(new BackupStore(guarded, ProgressListener.NONE), node)
            .run(node.asSource())
            .backup());
  }

  @Test
  void aDamagedRestoreRecordDoesNotMakeAnAbandonedBackupTheLatest() throws Exception {
    BackupManifest good = backup().backup();
    node.put("key", "damaged");
    backup();
    new RestoreJob(backups, good).recordInPlace(2);
    Files.writeString(
        repositoryDir.resolve(new FileRepository(repositoryDir).list("catalog/").lastKey()), "{}");

    backups = BackupStore.open(repositoryDir.toString(), null, ProgressListener.NONE);
    assertEquals(
        ErrorCode.DATA_CORRUPT, failure(new BackupFinder(backups)::newest).error().getCode());
    assertEquals(ErrorCode.DATA_CORRUPT, failure(() -> backups.prune(1, false)).error().getCode());
    assertEquals(
        good, new BackupFinder(backups).newest("--id", entry -> entry.id().equals(good.id())));
  }

  @Test
  void thereIsNoDefaultBackupWhileAClusterAndItsRestoredCopyBothWriteBackups() throws Exception {
    var restore = new RestoreJob(backups, backup().backup());
    String group = restore.into(List.of(config("n1")));
    try (var copy = new SourceNode(temp.resolve("restored/n1/groups").resolve(group), group, 2)) {
      node.put("key", "production");
      BackupManifest production = backup().backup();
      copy.put("key", "test");
      new BackupJob(backups, copy).run(copy.asSource());

      assertEquals(ErrorCode.REFUSED, failure(new BackupFinder(backups)::newest).error().getCode());
      backups.prune(1, false);
      backups.verify(production);
    }
  }

  @Test
  void theRateLimitCoversCopyingStoringAndVerifying() throws Exception {
    putAll(node, new Random(1), IntStream.range(0, 4000).toArray());
    long rate = 8 << 20;
    long started = System.nanoTime();
    var options = new BackupJob.Options(false, false, rate);
    BackupManifest backup = new BackupJob(backups, node, options).run(node.asSource()).backup();
    double seconds = (System.nanoTime() - started) / 1e9;
    assertTrue(seconds > 2.0 * backup.sizeBytes() / rate, seconds + " s for " + backup.sizeBytes());
  }

  private Path key(String name, String digit) throws IOException {
    return Files.writeString(temp.resolve(name), digit.repeat(64));
  }

  @Test
  void nodesTakeTurnsAndTheLeaderComesLast() {
    List<String> members = List.of("n3", "n1", "n2");
    assertEquals(3, BackupScheduler.rank("n1", "n1", members));
    assertEquals(0, BackupScheduler.rank("n2", "n1", members));
    assertEquals(1, BackupScheduler.rank("n3", "n1", members));
  }
}
