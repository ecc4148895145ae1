package io.quorate.server.backup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Where backups lie: contents under names, each written once. Only {@link #delete} needs the right
 * to delete. Its text is what people call it.
 */
public interface Repository {
  /** What a place is locked for. */
  enum Work {
    BACKUP,
    PRUNE
  }

  /**
   * Stores the file under the name, as a whole or not at all, in place of what is there. The place
   * may take the file away.
   */
  void put(String name, Path file) throws IOException;

  /** The whole content, which is small. */
  byte[] read(String name) throws IOException;

  /**
   * Copies the content to a file that does not exist.
   *
   * @throws java.nio.file.NoSuchFileException there is none of this name
   */
  void get(String name, Path target) throws IOException;

  /** Where the content can be read without copying it; empty = nowhere. */
  Optional<Path> file(String name);

  /** Size by name of everything whose name starts with the prefix. */
  SortedMap<String, Long> list(String prefix) throws IOException;

  /** Nothing happens when it is not there. */
  void delete(String name) throws IOException;

  /** The place with names and contents as they lie there, those of other keys too. */
  default Repository withoutKey() {
    return this;
  }

  /** What a name is there. */
  default String nameWithoutKey(String name) {
    return name;
  }

  /** A folder for what is on its way into the place. Only used under the lock. */
  Path scratch() throws IOException;

  /** Whether backups were ever made here; an empty folder may be a disk that is not mounted. */
  default boolean isBegun() throws IOException {
    return true;
  }

  /**
   * Keeps prunes away from a backup, and backups from a prune, until it is closed.
   *
   * @throws RepositoryLockedException somebody else is at work there
   */
  Closeable lock(Work work) throws IOException;
}
