package io.quorate.server.backup;

import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.engine.ClusterStateReset;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.replication.snapshot.EngineCheckpointFactory;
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
 * Restores a backup, either into the empty data directories of a new cluster's initial voters, or
 * into a staging directory for an in-place restore.
 *
 * <p>A new cluster gets a new group ID, so it rejects the nodes, clients and consistency tokens of
 * the cluster that was backed up.
 */
public final class RestoreJob {
  private static final int READERS = 4;

  private final BackupStore store;
  private final BackupManifest backup;

  public RestoreJob(BackupStore store, BackupManifest backup) {
    this.store = store;
    this.backup = backup;
  }

  /**
   * Restores the backup into the data directories of a new cluster, and returns when the nodes can
   * be started. Other members can then join with empty data directories. On failure the directories
   * are left as they were.
   *
   * @param voters the initial nodes: either all voters, or one voter that the others will join
   * @return the UUID of the new group
   * @throws RequestException DATA_CORRUPT if the backup is corrupt; REFUSED if a directory is not
   *     empty or the backup requires a newer version
   */
  public String into(List<NodeConfig> voters) throws IOException {
    requireSupportedVersion();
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
   * Performs a dry run, which checks the data directory and verifies the backup without changing
   * anything.
   *
   * @throws RequestException if {@link #into} would fail for this node
   */
  public void dryRun(NodeConfig voter) throws IOException {
    requireSupportedVersion();
    Path path = voter.node().dataDir().toAbsolutePath();
    if (Files.exists(path)) {
      DataDirectoryBuilder.requireEmpty(path);
    }
    while (Files.notExists(path)) {
      path = Objects.requireNonNull(path.getParent());
    }
    BackupStore.requireSpace(path, backup.sizeBytes());
    store.verify(backup);
  }

  /**
   * Records in the repository's catalog that {@link #into} created a new cluster, so that later
   * restores default to that cluster's history. Writes nothing if the restored backup is already
   * the latest one, because the default would not change.
   *
   * @param groupId the group ID returned by {@link #into}
   * @return whether the repository's current history (timeline) changed
   * @throws IOException if the repository is not writable; the new cluster's first backup then
   *     records the restore
   */
  public boolean recordNewCluster(String groupId) throws IOException {
    BackupCatalog catalog = store.catalog();
    CatalogEntry entry = entry(catalog);
    if (catalog.isOnlyLatest(entry)) {
      return false;
    }
    store.catalogStore().add(entry.restoredAs(groupId, 1, catalog.nextSequence()));
    return true;
  }

  /**
   * Records in the repository's catalog that the backup was restored into the running cluster that
   * it came from. Backups taken after the restored one are then no longer part of the cluster's
   * history.
   *
   * @param epoch the number of the epoch that the cluster entered with the restore
   * @throws IOException if the repository is not writable; the cluster's next backup then records
   *     the restore
   */
  public void recordInPlace(long epoch) throws IOException {
    BackupCatalog catalog = store.catalog();
    store
        .catalogStore()
        .add(entry(catalog).restoredAs(backup.groupId(), epoch, catalog.nextSequence()));
  }

  /**
   * Returns the backup's catalog entry, or derives one from the manifest if the backup was pruned
   * during the restore.
   */
  private CatalogEntry entry(BackupCatalog catalog) {
    return catalog.backups().stream()
        .filter(entry -> entry.id().equals(backup.id()) && entry.groupId().equals(backup.groupId()))
        .findAny()
        .orElseGet(() -> CatalogEntry.derive(backup, "", store.keyId()));
  }

  private void requireSupportedVersion() {
    if (backup.stateFormat() > EngineCheckpointFactory.FORMAT
        || backup.entryVersion() > Entry.VERSION) {
      throw RequestException.refused(
          "backup %s was created by a newer version of Quorate; use that version to restore it"
              .formatted(backup.id()));
    }
  }

  /**
   * Copies the backup's state to a directory, replacing any existing content. The directory does
   * not appear until the copy is complete and verified.
   *
   * @param reserveBytes the number of bytes that must remain free on the disk
   * @throws RequestException for the same reasons as {@link #into}
   */
  public void copyTo(Path target, long reserveBytes) throws IOException {
    requireSupportedVersion();
    DurableFiles.deleteTree(target);
    Path copy = target.resolveSibling(target.getFileName() + ".new");
    DurableFiles.deleteTree(copy);
    Files.createDirectories(copy);
    try {
      BackupStore.requireSpace(copy, backup.sizeBytes() + reserveBytes);
      store.assemble(backup.files(), copy, true);
      BackupStore.requireMatchesManifest(backup, store.verifyState(copy));
      DurableFiles.syncAll(copy);
      DurableFiles.rename(copy, target);
    } finally {
      DurableFiles.deleteTree(copy);
    }
  }

  private String begin(List<NodeConfig> voters, List<DataDirectoryBuilder> directories)
      throws IOException {
    String groupId = UUID.randomUUID().toString();
    List<NodeProfile> profiles =
        voters.stream().map(voter -> NodeProfile.of(voter, voter.node().role(), "")).toList();
    List<GroupSpec.Member> members = new ArrayList<>();
    for (int i = 0; i < directories.size(); i++) {
      DataDirectoryBuilder directory = directories.get(i);
      BackupStore.requireSpace(directory.root(), backup.sizeBytes() * directories.size());
      members.add(GroupSpec.Member.of(profiles.get(i).address(directory.nodeId()), true));
    }
    installAll(directories.stream().map(directory -> directory.groupDirectory(groupId)).toList());
    GroupSpec group = new GroupSpec(groupId, 1, members);
    for (int i = 0; i < directories.size(); i++) {
      directories.get(i).enter(group, profiles.get(i).memberListWithoutOwnAddress());
    }
    directories.forEach(DataDirectoryBuilder::commit);
    return groupId;
  }

  /**
   * Downloads the backup once and installs it in each target directory. The backup's digest is
   * verified concurrently.
   */
  private void installAll(List<GroupDirectory> targets) throws IOException {
    Path downloaded = targets.getFirst().root().resolve("restored");
    Files.createDirectories(downloaded);
    readAll(downloaded);
    Checkpoint initial = begin(downloaded, downloaded.resolveSibling("first"));
    DurableFiles.deleteTree(downloaded);
    try (ExecutorService threads = Executors.newFixedThreadPool(targets.size())) {
      List<Future<?>> installs = new ArrayList<>();
      for (GroupDirectory target : targets) {
        installs.add(
            threads.submit(() -> install(initial, target, target.equals(targets.getFirst()))));
      }
      BackupStore.requireMatchesManifest(backup, store.verifyState(initial.directory()));
      for (Future<?> task : installs) {
        await(task);
      }
    }
    DurableFiles.deleteTree(initial.directory());
    for (GroupDirectory target : targets) {
      target.markInstalled(initial.applied().index());
    }
  }

  /**
   * Downloads several files in parallel, so that waiting for I/O overlaps with computing checksums.
   */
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
          store.progress().onProgress("reading", done, backup.sizeBytes());
          await(reads.get(i));
          done += backup.files().get(i).sizeBytes();
        }
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /**
   * Downloads one backup file and verifies its checksum. If the repository is local and the new
   * cluster does not need the file, verifies it without copying it.
   */
  private void read(BackupManifest.Content file, Path directory) throws IOException {
    boolean needed =
        store.repository().file(file.object()).filter(ClusterStateReset::drops).isEmpty();
    store.read(file, directory, needed);
    if (needed) {
      DurableFiles.sync(directory.resolve(file.name()));
    }
  }

  private static void install(Checkpoint initial, GroupDirectory target, boolean sameDirectory) {
    var state = new StateDirectory(target.state());
    if (sameDirectory) {
      state.install(initial);
    } else {
      state.installCopy(initial);
    }
  }

  private static void await(Future<?> task) throws IOException {
    try {
      task.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException cause -> throw cause;
        case RuntimeException cause -> throw cause;
        case null, default -> throw new IllegalStateException(e);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while restoring", e);
    }
  }

  private Checkpoint begin(Path copy, Path initial) throws IOException {
    BackupCatalog catalog = store.catalog();
    var origin = new BackupTimeline(entry(catalog).timeline().segments(), catalog.nextSequence());
    try {
      return ClusterStateReset.begin(copy, initial, Bytes.wrap(BackupManifest.toJson(origin)));
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    }
  }
}
