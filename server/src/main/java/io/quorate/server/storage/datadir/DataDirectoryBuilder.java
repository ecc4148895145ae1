package io.quorate.server.storage.datadir;

import io.quorate.server.api.RequestException;
import io.quorate.server.raft.GroupSpec;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * Initializes an empty directory as the data directory of a node that starts from existing data,
 * such as a restored backup. {@code node.json} is written last, so that a node cannot start from a
 * partially built directory. Not thread-safe.
 */
public final class DataDirectoryBuilder implements AutoCloseable {
  /** The file names that are ignored when checking whether a directory is empty. */
  private static final Set<String> IGNORED_ENTRIES =
      Set.of("lost+found", "LOCK", FormatMarker.NAME, FormatMarker.NAME + ".new");

  private final Path root;
  private final DirectoryLock lock;
  private final NodeIdentityRecord record;
  private boolean committed;

  private DataDirectoryBuilder(Path root, DirectoryLock lock, NodeIdentityRecord record) {
    this.root = root;
    this.lock = lock;
    this.record = record;
  }

  /**
   * Locks an empty directory, creating it if necessary, and generates a new node identity.
   *
   * @throws RequestException with {@code REFUSED} if the directory is not empty
   * @throws io.quorate.server.api.StartupException if a running node uses the directory
   */
  public static DataDirectoryBuilder create(Path root, String cluster, String name)
      throws IOException {
    PrivateDirectory.create(root);
    // Check before locking too, so that no lock file is created in a directory that holds other
    // data.
    requireEmpty(root);
    DirectoryLock lock = DirectoryLock.acquire(root);
    try {
      requireEmpty(root);
      DataDirectory.mark(root);
      return new DataDirectoryBuilder(root, lock, NodeIdentityRecord.create(cluster, name, null));
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /** Throws a {@code REFUSED} {@link RequestException} if the directory is not empty. */
  public static void requireEmpty(Path root) throws IOException {
    try (var entries = Files.list(root)) {
      List<String> found =
          entries
              .map(entry -> entry.getFileName().toString())
              .filter(name -> !IGNORED_ENTRIES.contains(name))
              .sorted()
              .toList();
      if (!found.isEmpty()) {
        throw RequestException.refused(
            "%s is not empty: it contains %s. A backup can only be restored into an empty directory: %s"
                .formatted(
                    root,
                    String.join(", ", found),
                    found.equals(List.of("groups"))
                        ? "this looks like the remains of an interrupted restore; if so, move it"
                            + " aside and restore again"
                        : "specify another directory, and keep this one until you are sure that it"
                            + " is not needed"));
      }
    }
    DataDirectory.checkFormat(root);
  }

  public Path root() {
    return root;
  }

  /** Returns the node's UUID, which is also its Raft peer ID. */
  public String nodeId() {
    return record.nodeId();
  }

  /**
   * Returns the directory of a Raft group, into which the caller must copy the group's initial
   * data.
   */
  public GroupDirectory groupDirectory(String groupId) {
    return new GroupDirectory(root.resolve("groups").resolve(groupId));
  }

  /**
   * Durably records the node's group and its initial members.
   *
   * @param members the initial members, in the format of {@link NodeIdentity#recordInitialMembers}
   */
  public void enter(GroupSpec group, List<String> members) throws IOException {
    DataDirectory.initializeLog(groupDirectory(group.groupId()));
    DataDirectory.writeMembers(root, members);
    DurableFiles.replace(root.resolve("node.json"), record.withGroup(group).toJson());
  }

  /**
   * Prevents {@link #close} from deleting the contents. Call this once the directories of all nodes
   * are complete.
   */
  public void commit() {
    committed = true;
  }

  /**
   * Releases the lock. Unless {@link #commit} was called, also deletes everything that was written.
   */
  @Override
  public void close() throws IOException {
    try (lock) {
      if (!committed) {
        Files.deleteIfExists(root.resolve("node.json"));
        DurableFiles.deleteTree(root.resolve("groups"));
        Files.deleteIfExists(root.resolve("members"));
        Files.deleteIfExists(root.resolve(FormatMarker.NAME));
        Files.deleteIfExists(root.resolve("LOCK"));
      }
    }
  }
}
