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
 * An empty folder that becomes the data directory of a node whose group begins with a state. {@code
 * node.json} comes last: a folder that is left half made is one that no node starts with.
 */
public final class DataDirectoryBuilder implements AutoCloseable {
  /** What a file system has by itself, and the lock. */
  private static final Set<String> NOTHING = Set.of("lost+found", "LOCK");

  private final Path root;
  private final DirectoryLock lock;
  private final NodeRecord record;
  private boolean kept;

  private DataDirectoryBuilder(Path root, DirectoryLock lock, NodeRecord record) {
    this.root = root;
    this.lock = lock;
    this.record = record;
  }

  /**
   * Makes the folder if there is none.
   *
   * @throws RequestException REFUSED: there is something in it
   * @throws io.quorate.server.api.StartupException a node runs there
   */
  public static DataDirectoryBuilder create(Path root, String cluster, String name)
      throws IOException {
    DurableFiles.createDirectories(root);
    requireEmpty(root); // also before there is a lock in it
    DirectoryLock lock = DirectoryLock.acquire(root);
    try {
      requireEmpty(root);
      return new DataDirectoryBuilder(root, lock, NodeRecord.create(cluster, name, null));
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /** Throws RequestException REFUSED when there is something in the folder. */
  public static void requireEmpty(Path root) throws IOException {
    try (var entries = Files.list(root)) {
      List<String> found =
          entries
              .map(entry -> entry.getFileName().toString())
              .filter(name -> !NOTHING.contains(name))
              .sorted()
              .toList();
      if (!found.isEmpty()) {
        throw RequestException.refused(
            "%s is not empty: it has %s. A backup is restored into an empty folder only: %s"
                .formatted(
                    root,
                    String.join(", ", found),
                    found.equals(List.of("groups"))
                        ? "this looks like what an interrupted restore leaves. If it is, move it"
                            + " aside and restore again"
                        : "keep this one until you know that nobody needs it, and name another"));
      }
    }
  }

  public Path root() {
    return root;
  }

  /** UUID text: the node's Raft peer id. */
  public String nodeId() {
    return record.nodeId();
  }

  /** What will be there of the group; its state is put there by the caller. */
  public GroupDirectory folder(String groupId) {
    return new GroupDirectory(root.resolve("groups").resolve(groupId));
  }

  /**
   * The node is in the group, and at home among these members; durable on return.
   *
   * @param members as {@link NodeIdentity#settle} takes them
   */
  public void enter(GroupSpec group, List<String> members) throws IOException {
    DataDirectory.begin(folder(group.groupId()));
    DataDirectory.writeMembers(root, members);
    DurableFiles.replace(root.resolve("node.json"), record.withFormed(group).toJson());
  }

  /** Everything is there, here and in the folders of the others. */
  public void keep() {
    kept = true;
  }

  /** Lets a node start there, or leaves the folder as empty as it was. */
  @Override
  public void close() throws IOException {
    try (lock) {
      if (!kept) {
        Files.deleteIfExists(root.resolve("node.json"));
        DurableFiles.deleteTree(root.resolve("groups"));
        Files.deleteIfExists(root.resolve("members"));
        Files.deleteIfExists(root.resolve("LOCK"));
      }
    }
  }
}
