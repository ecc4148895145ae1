package io.quorate.server.replication.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.AppliedPosition;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Transfers a real state over gRPC and installs it in another node's state directory, simulating a
 * crash at every step of the installation.
 */
class SnapshotInstallerTest {
  private static final Bytes KEY = Bytes.utf8("who");
  private static final TermIndex OLD = new TermIndex(1, 10);
  private static final TermIndex NEW = new TermIndex(2, 500);

  @TempDir Path temp;
  private SendingNode sender;
  private RocksStore senderStore;
  private SnapshotFetcher fetcher;
  private Path stateDir;
  private StateDirectory state;
  private GroupDirectory group;
  private StagedSnapshot staged;

  @BeforeEach
  void fetchNewStateWhileOldStateExists() throws Exception {
    senderStore = createStore(new StateDirectory(temp.resolve("sender/state")), "new", NEW);
    sender =
        new SendingNode(
            temp.resolve("sender"),
            new EngineSnapshotFactory(
                (directory, member) -> Checkpoint.create(senderStore, directory),
                (directory, member) -> List.of()),
            TransferConfig.DEFAULT);
    group = new GroupDirectory(temp.resolve("receiver"));
    stateDir = group.state();
    state = new StateDirectory(stateDir);
    createStore(state, "old", OLD).close();
    fetcher =
        new SnapshotFetcher(
            temp.resolve("receiver"),
            sender.client("b"),
            TransferConfig.DEFAULT,
            new SnapshotFetcher.Totals());
    staged =
        fetcher
            .fetch(List.of(sender.address()), SendingNode.GROUP, 400)
            .get(Duration.ofSeconds(30).toMillis(), TimeUnit.MILLISECONDS);
  }

  @AfterEach
  void stop() {
    fetcher.close();
    sender.close();
    senderStore.close();
  }

  private static RocksStore createStore(
      StateDirectory directory, String label, TermIndex position) {
    RocksStore store = directory.open(StoreOptions.SMALL);
    Batch batch = new Batch(store, position.term(), position.index(), 0, 0, new RecordHasher());
    batch.put(ColumnFamily.CLUSTER, KEY, Bytes.utf8(label));
    batch.put(ColumnFamily.META, Keyspace.APPLIED_KEY, new AppliedPosition(position, 0).write());
    store.write(batch);
    store.flush();
    return store;
  }

  /**
   * Opens the state directory as startup would, asserts that exactly one copy of the state remains,
   * and returns that copy's label ("old" or "new").
   */
  private String recover() throws IOException {
    try (RocksStore store = state.open(StoreOptions.SMALL);
        var snapshot = store.snapshot()) {
      store.verifyChecksums();
      try (Stream<Path> entries = Files.list(stateDir)) {
        assertEquals(
            1, entries.filter(entry -> entry.getFileName().toString().startsWith("gen-")).count());
      }
      Bytes label = snapshot.get(ColumnFamily.CLUSTER, KEY);
      return String.valueOf(label);
    }
  }

  @Test
  void omitsAnUnreadableIndex() throws IOException {
    Path good = Files.writeString(temp.resolve("words-7-_0.cfs"), "index");
    Path lost = temp.resolve("vectors-7-_0.cfs");
    var factory =
        new EngineSnapshotFactory(
            (directory, member) -> Checkpoint.create(senderStore, directory),
            (into, member) -> List.of(List.of(good, lost), List.of(good)));
    assertEquals(
        List.of("words-7-_0.cfs"),
        factory.addIndexes(temp, SnapshotRequester.member("b", false)).stream()
            .map(ManifestFile::name)
            .toList());
  }

  @Test
  void installsTheNewStateAndDeletesTheStagingDirectory() throws IOException {
    assertEquals(NEW, staged.manifest().position());
    assertEquals(NEW, SnapshotInstaller.install(group, staged));
    assertTrue(fetcher.staged().isEmpty());
    assertEquals("new", recover());
    assertEquals("new", recover());
  }

  /** The steps of an installation, in order. The test simulates a crash right after each step. */
  enum Crash {
    DIRECTORY_CREATED,
    FIRST_FILE_HALF_WRITTEN,
    ALL_FILES_WRITTEN,
    GENERATION_RENAMED,
    POINTER_HALF_WRITTEN,
    TEMPORARY_POINTER_WRITTEN,
    POINTER_RENAMED
  }

  @ParameterizedTest
  @EnumSource
  void aCrashAtAnyStepLeavesTheOldOrTheNewStateIntact(Crash crash) throws IOException {
    Path finished = installElsewhere();
    Path unfinished = stateDir.resolve("gen-2.new");
    Path renamed = stateDir.resolve("gen-2");
    switch (crash) {
      case DIRECTORY_CREATED -> Files.createDirectory(unfinished);
      case FIRST_FILE_HALF_WRITTEN -> {
        Files.createDirectory(unfinished);
        Files.writeString(unfinished.resolve("000009.sst"), "half");
      }
      case ALL_FILES_WRITTEN -> copy(finished, unfinished);
      case GENERATION_RENAMED -> copy(finished, renamed);
      case POINTER_HALF_WRITTEN -> {
        copy(finished, renamed);
        Files.writeString(stateDir.resolve("CURRENT.new"), "gen");
      }
      case TEMPORARY_POINTER_WRITTEN -> {
        copy(finished, renamed);
        Files.writeString(stateDir.resolve("CURRENT.new"), "gen-2\n");
      }
      case POINTER_RENAMED -> {
        copy(finished, renamed);
        Files.writeString(stateDir.resolve("CURRENT"), "gen-2\n");
      }
    }
    boolean switched = crash == Crash.POINTER_RENAMED;

    assertEquals(switched ? "new" : "old", recover());
    SnapshotInstaller.discardObsolete(fetcher, switched ? NEW : OLD);
    assertEquals(switched, fetcher.staged().isEmpty());
    if (!switched) {
      // The snapshot is still staged, so it does not have to be downloaded again.
      SnapshotInstaller.install(group, fetcher.staged().orElseThrow());
      assertEquals("new", recover());
    }
  }

  /**
   * Installs the downloaded snapshot in a separate state directory, and returns the path of the
   * installed copy.
   */
  private Path installElsewhere() throws IOException {
    Path elsewhere = temp.resolve("elsewhere");
    StateDirectory other = new StateDirectory(elsewhere);
    createStore(other, "old", OLD).close();
    other.install(Checkpoint.read(staged.directory()));
    assertEquals("gen-2", Files.readString(elsewhere.resolve("CURRENT")).strip());
    return elsewhere.resolve("gen-2");
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  void discardsACorruptStagedSnapshotAndKeepsTheOldState() throws IOException {
    ManifestFile table =
        staged.manifest().files().stream()
            .filter(file -> file.name().endsWith(".sst"))
            .findFirst()
            .orElseThrow();
    Path file = staged.directory().resolve(table.name());
    byte[] content = Files.readAllBytes(file);
    content[content.length / 2] ^= 1;
    Files.write(file, content);

    assertThrows(CorruptStateException.class, () -> SnapshotInstaller.install(group, staged));

    assertTrue(fetcher.staged().isEmpty());
    assertEquals("old", recover());
  }

  @Test
  void rejectsASnapshotWhosePositionDiffersFromItsManifest() throws IOException {
    Manifest other =
        new Manifest(staged.manifest().id(), 1, new TermIndex(2, 499), staged.manifest().files());
    assertThrows(
        CorruptStateException.class,
        () ->
            SnapshotInstaller.install(
                group, new StagedSnapshot(staged.directory(), SendingNode.GROUP, other)));
    assertEquals("old", recover());
    assertFalse(Files.exists(staged.directory()));
  }
}
