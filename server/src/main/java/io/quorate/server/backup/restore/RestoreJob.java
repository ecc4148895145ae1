package io.quorate.server.backup.restore;

import io.quorate.engine.ClusterStateReset;
import io.quorate.engine.StateVerification;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.BackupTimeline;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.ClusterOrigin;
import io.quorate.server.backup.repository.ReadAhead;
import io.quorate.server.backup.repository.ScratchDirectory;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectoryBuilder;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Restores a backup and replays the archived entries that a {@link RestorePlan} adds to it, either
 * into the empty data directories of a new cluster's initial voters, or into a staging directory
 * for an in-place restore. Not thread-safe.
 *
 * <p>A new cluster gets a new group ID, so it rejects the nodes, clients and consistency tokens of
 * the cluster that was backed up.
 */
public final class RestoreJob {
  private static final int READERS = 4;

  /** The prefix of the objects that record the names given to {@link #once}. */
  private static final String USED_NAMES = "restores/";

  private final BackupStore store;
  private final RestorePlan plan;
  private final BackupManifest backup;
  private @Nullable Contents contents;
  private Consumer<Contents> check = _ -> {};
  private boolean detached;
  private @Nullable String name;

  /** The size and the digest of a restored state, and whether it has access control enabled. */
  public record Contents(long keys, long documents, String digest, boolean accessControl) {}

  /** Prepares the restore of exactly one backup. */
  public RestoreJob(BackupStore store, BackupManifest backup) {
    this(store, RestorePlan.of(backup));
  }

  public RestoreJob(BackupStore store, RestorePlan plan) {
    this.store = store;
    this.plan = plan;
    this.backup = plan.backup();
    if (plan.entries() == 0) {
      contents =
          new Contents(backup.keys(), backup.documents(), backup.digest(), backup.accessControl());
    }
  }

  /**
   * Runs a check that can abort the restore by throwing. It runs at once, unless the contents are
   * known only after the archived entries have been replayed.
   */
  public void checkContents(Consumer<Contents> check) {
    this.check = check;
    contents().ifPresent(check);
  }

  /** Makes the new cluster a copy, which does not continue the repository. */
  public void detach() {
    detached = true;
  }

  /** Makes {@link #into} record a name in the repository before the new cluster can start. */
  public void once(String name) {
    this.name = name;
  }

  /** Returns whether a restore has recorded the name; see {@link #once}. */
  public static boolean hasRun(BackupStore store, String name) throws IOException {
    return store.repository().withoutKey().list(USED_NAMES).containsKey(USED_NAMES + name);
  }

  /**
   * Describes the restored state. If entries have to be replayed, the result is empty until this
   * job has restored or verified the state.
   */
  public Optional<Contents> contents() {
    return Optional.ofNullable(contents);
  }

  /**
   * Restores the backup into the data directories of a new cluster, and returns when the nodes can
   * be started. Other members can then join with empty data directories. On failure the directories
   * are left as they were.
   *
   * @param voters the initial nodes: either all voters, or one voter that the others will join
   * @return the UUID of the new group
   * @throws RequestException DATA_CORRUPT if the backup is corrupt; REFUSED if a directory is not
   *     empty or the backup requires another version
   */
  public String into(List<NodeConfig> voters) throws IOException {
    backup.requireSupportedVersion();
    List<DataDirectoryBuilder> directories = new ArrayList<>();
    try {
      for (NodeConfig voter : voters) {
        directories.add(
            DataDirectoryBuilder.create(voter.dataDir(), voter.cluster(), voter.nodeName()));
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
    backup.requireSupportedVersion();
    Path path = voter.dataDir().toAbsolutePath();
    if (Files.exists(path)) {
      DataDirectoryBuilder.requireEmpty(path);
    }
    while (Files.notExists(path)) {
      path = Objects.requireNonNull(path.getParent());
    }
    BackupStore.requireSpace(path, backup.sizeBytes());
    verify();
  }

  /**
   * Verifies the backup and, in a temporary directory, replays the archived entries on it.
   *
   * @throws RequestException DATA_CORRUPT, with a message that names the corrupt or missing file
   */
  public void verify() throws IOException {
    if (plan.entries() == 0) {
      store.verify(backup);
      return;
    }
    try (var scratch = new ScratchDirectory()) {
      copyTo(scratch.directory().resolve("state"), 0);
    }
  }

  /**
   * Records in the repository's catalog that {@link #into} created a new cluster, so that later
   * restores default to that cluster's history. Writes nothing if the restore is detached, or if
   * the restored point is already the default.
   *
   * @param groupId the group ID returned by {@link #into}
   * @return whether the repository's current history (timeline) changed
   * @throws IOException if the repository is not writable; the new cluster's first backup then
   *     records the restore
   */
  public boolean recordNewCluster(String groupId) throws IOException {
    BackupCatalog catalog = store.catalog();
    CatalogEntry entry = entry(catalog);
    if (detached
        || (plan.latest() && !catalog.overridesDefault())
        || (catalog.isOnlyLatest(entry) && !isArchivedAfter(entry))) {
      return false;
    }
    store.catalogStore().add(entry.restoredAs(groupId, 1, catalog.nextSequence(), plan.chain()));
    return true;
  }

  private boolean isArchivedAfter(CatalogEntry entry) throws IOException {
    return store.archive().list(entry.groupId()).stream()
        .anyMatch(segment -> segment.last().compareTo(entry.position()) > 0);
  }

  /**
   * Records in the repository's catalog that the backup was restored into the running cluster that
   * it came from. Backups and archived entries after the restored point are then no longer part of
   * the cluster's history.
   *
   * @param epoch the number of the epoch that the cluster entered with the restore
   * @throws IOException if the repository is not writable; the cluster's next backup then records
   *     the restore
   */
  public void recordInPlace(long epoch) throws IOException {
    BackupCatalog catalog = store.catalog();
    store
        .catalogStore()
        .add(
            entry(catalog)
                .restoredAs(backup.groupId(), epoch, catalog.nextSequence(), plan.chain()));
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

  /**
   * Builds the plan's state as a snapshot in a directory, replacing any existing content. The
   * directory does not appear until the copy is complete and verified.
   *
   * @param reserveBytes the number of bytes that must remain free on the disk
   * @throws RequestException for the same reasons as {@link #into}
   */
  public void copyTo(Path target, long reserveBytes) throws IOException {
    backup.requireSupportedVersion();
    DurableFiles.deleteTree(target);
    Path copy = target.resolveSibling(target.getFileName() + ".new");
    DurableFiles.deleteTree(copy);
    Files.createDirectories(copy);
    try {
      BackupStore.requireSpace(copy, backup.sizeBytes() + reserveBytes);
      store.assemble(backup.files(), copy, true);
      String digest = replay(copy, reserveBytes);
      verifyState(copy, digest);
      DurableFiles.syncAll(copy);
      DurableFiles.rename(copy, target);
    } finally {
      DurableFiles.deleteTree(copy);
    }
  }

  /** Replays the archived entries, if any, on a copy of the backup. Returns the new digest. */
  private String replay(Path copy, long reserveBytes) throws IOException {
    return plan.entries() == 0
        ? backup.digest()
        : ArchiveReplay.advance(store, plan, copy, reserveBytes, ArchiveReplay.Applier.PLAIN);
  }

  /** Recomputes the digest from all records of the restored state. */
  private void verifyState(Path directory, String digest) {
    StateVerification found = store.verifyState(directory);
    if (plan.entries() == 0) {
      BackupStore.requireMatchesManifest(backup, found);
    } else if (!found.digest().equals(digest) || found.applied().index() != plan.target().index()) {
      throw RequestException.corrupt(
          "the restored state has digest %s at index %d, but the replay ended with %s at %d"
              .formatted(found.digest(), found.applied().index(), digest, plan.target().index()));
    }
    contents = new Contents(found.keys(), found.documents(), found.digest(), found.accessControl());
    check.accept(contents);
  }

  private String begin(List<NodeConfig> voters, List<DataDirectoryBuilder> directories)
      throws IOException {
    String groupId = UUID.randomUUID().toString();
    List<NodeProfile> profiles =
        voters.stream()
            .map(voter -> NodeProfile.of(voter, voter.get(NodeSettings.ROLE), ""))
            .toList();
    List<GroupSpec.Member> members = new ArrayList<>();
    for (int i = 0; i < directories.size(); i++) {
      DataDirectoryBuilder directory = directories.get(i);
      BackupStore.requireSpace(directory.root(), backup.sizeBytes() * directories.size());
      members.add(GroupSpec.Member.of(profiles.get(i).address(directory.nodeId()), true));
    }
    installAll(directories.stream().map(directory -> directory.groupDirectory(groupId)).toList());
    if (name != null) {
      store
          .repository()
          .withoutKey()
          .write(USED_NAMES + name, groupId.getBytes(StandardCharsets.UTF_8));
    }
    GroupSpec group = profiles.getFirst().newGroup(groupId, members);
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
    String digest = replay(downloaded, 0);
    Checkpoint initial = begin(downloaded, downloaded.resolveSibling("initial"));
    DurableFiles.deleteTree(downloaded);
    BackupStore.requireSpace(initial.directory(), initial.sizeBytes() * (targets.size() - 1));
    try (ExecutorService threads = Executors.newFixedThreadPool(targets.size())) {
      List<Future<?>> installs = new ArrayList<>();
      for (GroupDirectory target : targets) {
        installs.add(
            threads.submit(() -> install(initial, target, target.equals(targets.getFirst()))));
      }
      verifyState(initial.directory(), digest);
      for (Future<?> task : installs) {
        ReadAhead.await(task);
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
            threads.submit(() -> {
              read(file, directory);
              return null;
            }));
      }
      try {
        long done = 0;
        for (int i = 0; i < reads.size(); i++) {
          store.progress().onProgress("reading", done, backup.sizeBytes());
          ReadAhead.await(reads.get(i));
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

  private Checkpoint begin(Path copy, Path initial) throws IOException {
    BackupCatalog catalog = store.catalog();
    BackupTimeline restored = entry(catalog).timeline().extendedBy(backup.groupId(), plan.chain());
    var origin =
        new ClusterOrigin(
            restored.segments(),
            catalog.nextSequence(),
            detached ? List.of() : List.of(backup.groupId()));
    try {
      return ClusterStateReset.begin(copy, initial, origin.toBytes());
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    }
  }
}
