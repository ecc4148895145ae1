package io.quorate.server.backup;

import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.engine.ClusterStateReset;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.snapshot.StateCheckpoints;
import io.quorate.server.storage.datadir.DataDirectoryBuilder;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Begins a new cluster with the state of a backup, in the empty data folders of its first voters;
 * or copies that state for a cluster that goes back to it. A new cluster's group is another one
 * than that of the backup, so whoever belongs to the former cluster is refused: nodes, clients,
 * tokens.
 */
public final class RestoreJob {
  private static final int READERS = 4;

  private final BackupStore backups;
  private final BackupManifest backup;

  public RestoreJob(BackupStore backups, BackupManifest backup) {
    this.backups = backups;
    this.backup = backup;
  }

  /**
   * Returns when all these nodes can be started; other members then join them with empty folders.
   * When it fails the folders are as they were.
   *
   * @param voters the nodes that begin the cluster: all voters, or one that the others join
   * @return UUID text of the new group
   * @throws RequestException DATA_CORRUPT: the backup is damaged; REFUSED: a folder is not empty,
   *     or the program is too old
   */
  public String into(List<NodeConfig> voters) throws IOException {
    requireKnown();
    List<DataDirectoryBuilder> directories = new ArrayList<>();
    try {
      for (NodeConfig voter : voters) {
        directories.add(
            DataDirectoryBuilder.create(
                voter.node().dataDir(), voter.cluster(), voter.node().name()));
      }
      return begin(voters, directories);
    } finally {
      for (DataDirectoryBuilder directory : directories) {
        directory.close();
      }
    }
  }

  /**
   * Proves the backup, and changes nothing.
   *
   * @throws RequestException as {@link #into} would for this node
   */
  public void plan(NodeConfig voter) throws IOException {
    requireKnown();
    Path there = voter.node().dataDir().toAbsolutePath();
    if (Files.exists(there)) {
      DataDirectoryBuilder.requireEmpty(there);
    }
    while (Files.notExists(there)) {
      there = Objects.requireNonNull(there.getParent());
    }
    BackupStore.requireSpace(there, backup.sizeBytes());
    backups.verify(backup);
  }

  /**
   * Makes the timeline of a cluster that {@link #into} has created the repository's current one.
   * Writes nothing if the backup already is the latest, because the default choice then stays the
   * same until the new cluster's first backup.
   *
   * @param groupId as returned by {@link #into}
   * @return whether the current timeline changed
   * @throws IOException if the repository is not writable; the new cluster's first backup then
   *     records the restore
   */
  public boolean recordNewCluster(String groupId) throws IOException {
    Catalog catalog = backups.catalog();
    CatalogEntry entry = entry(catalog);
    if (catalog.isOnlyLatest(entry)) {
      return false;
    }
    backups.catalogStore().add(entry.restoredAs(groupId, 1, catalog.nextSequence()));
    return true;
  }

  /**
   * Records that the backup's cluster was restored in place, which abandons its later backups.
   *
   * @param epoch the epoch that the restore began
   * @throws IOException if the repository is not writable; the cluster's next backup then records
   *     the restore
   */
  public void recordInPlace(long epoch) throws IOException {
    Catalog catalog = backups.catalog();
    backups
        .catalogStore()
        .add(entry(catalog).restoredAs(backup.groupId(), epoch, catalog.nextSequence()));
  }

  /** Falls back to the manifest if the backup was pruned during the restore. */
  private CatalogEntry entry(Catalog catalog) {
    return catalog.backups().stream()
        .filter(entry -> entry.id().equals(backup.id()) && entry.groupId().equals(backup.groupId()))
        .findAny()
        .orElseGet(() -> CatalogEntry.derive(backup, "", backups.keyId()));
  }

  private void requireKnown() {
    if (backup.stateFormat() > StateCheckpoints.FORMAT || backup.entryVersion() > Entry.VERSION) {
      throw RequestException.refused(
          "backup %s is of a newer version of Quorate than this program: restore it with that"
              .formatted(backup.id()));
    }
  }

  /**
   * Puts the state into a folder, in place of what is there. Until it is whole and proved there is
   * no such folder.
   *
   * @param spare bytes that stay free on the disk
   * @throws RequestException as {@link #into}
   */
  public void copyTo(Path folder, long spare) throws IOException {
    requireKnown();
    DurableFiles.deleteTree(folder);
    Path copy = folder.resolveSibling(folder.getFileName() + ".new");
    DurableFiles.deleteTree(copy);
    Files.createDirectories(copy);
    try {
      BackupStore.requireSpace(copy, backup.sizeBytes() + spare);
      backups.assemble(backup.files(), copy, true);
      BackupStore.requireSame(backup, backups.prove(copy));
      DurableFiles.syncAll(copy);
      DurableFiles.rename(copy, folder);
    } finally {
      DurableFiles.deleteTree(copy);
    }
  }

  private String begin(List<NodeConfig> voters, List<DataDirectoryBuilder> directories)
      throws IOException {
    String groupId = UUID.randomUUID().toString();
    List<NodeProfile> profiles =
        voters.stream().map(voter -> NodeProfile.of(voter, voter.node().intended(), "")).toList();
    List<GroupSpec.Member> members = new ArrayList<>();
    for (int i = 0; i < directories.size(); i++) {
      DataDirectoryBuilder directory = directories.get(i);
      BackupStore.requireSpace(directory.root(), backup.sizeBytes() * directories.size());
      members.add(GroupSpec.Member.of(profiles.get(i).address(directory.nodeId()), true));
    }
    fill(directories.stream().map(directory -> directory.folder(groupId)).toList());
    GroupSpec group = new GroupSpec(groupId, 1, members);
    for (int i = 0; i < directories.size(); i++) {
      directories.get(i).enter(group, profiles.get(i).companions());
    }
    directories.forEach(DataDirectoryBuilder::keep);
    return groupId;
  }

  /**
   * Reads the backup once, and copies what the new cluster begins with to each folder while its
   * records are counted together.
   */
  private void fill(List<GroupDirectory> folders) throws IOException {
    Path read = folders.getFirst().root().resolve("restored");
    Files.createDirectories(read);
    readAll(read);
    Checkpoint first = begin(read, read.resolveSibling("first"));
    DurableFiles.deleteTree(read);
    try (ExecutorService threads = Executors.newFixedThreadPool(folders.size())) {
      List<Future<?>> filled = new ArrayList<>();
      for (GroupDirectory folder : folders) {
        filled.add(threads.submit(() -> install(first, folder, folder.equals(folders.getFirst()))));
      }
      BackupStore.requireSame(backup, backups.prove(first.directory()));
      for (Future<?> each : filled) {
        await(each);
      }
    }
    DurableFiles.deleteTree(first.directory());
    for (GroupDirectory folder : folders) {
      folder.markInstalled(first.applied().index());
    }
  }

  /** A few files at a time: one waits for the place or the disk while another one is compared. */
  private void readAll(Path directory) throws IOException {
    try (ExecutorService threads = Executors.newFixedThreadPool(READERS)) {
      List<Future<?>> reads = new ArrayList<>();
      for (BackupManifest.Content file : backup.files()) {
        reads.add(
            threads.submit(
                () -> {
                  read(file, directory);
                  return null;
                }));
      }
      try {
        long done = 0;
        for (int i = 0; i < reads.size(); i++) {
          backups.progress().at("reading", done, backup.sizeBytes());
          await(reads.get(i));
          done += backup.files().get(i).sizeBytes();
        }
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /** What the new cluster drops is compared with its checksum where it lies, if it can be. */
  private void read(BackupManifest.Content file, Path directory) throws IOException {
    boolean stays = backups.place().file(file.object()).filter(ClusterStateReset::drops).isEmpty();
    backups.read(file, directory, stays);
    if (stays) {
      DurableFiles.sync(directory.resolve(file.name()));
    }
  }

  private static void install(Checkpoint first, GroupDirectory folder, boolean isItsOwn) {
    var state = new StateDirectory(folder.state());
    if (isItsOwn) {
      state.install(first);
    } else {
      state.installCopy(first);
    }
  }

  private static void await(Future<?> work) throws IOException {
    try {
      work.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failed -> throw failed;
        case RuntimeException failed -> throw failed;
        case null, default -> throw new IllegalStateException(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while restoring", e);
    }
  }

  private Checkpoint begin(Path copy, Path first) throws IOException {
    Catalog catalog = backups.catalog();
    var origin = new Timeline(entry(catalog).timeline().segments(), catalog.nextSequence());
    try {
      return ClusterStateReset.begin(copy, first, Bytes.wrap(BackupManifest.toJson(origin)));
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    }
  }
}
