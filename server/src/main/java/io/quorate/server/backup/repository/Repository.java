package io.quorate.server.backup.repository;

import com.google.common.hash.Hashing;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The storage that holds backups, as named objects that are each written once. Only {@link #delete}
 * requires permission to delete. {@code toString} returns the location as shown to users.
 */
public interface Repository {
  /** The prefix of the names under which data files are stored in a backup repository. */
  String OBJECTS = "objects/";

  /** The kinds of operation that lock a backup repository while they run. */
  enum Operation {
    BACKUP,
    PRUNE
  }

  /**
   * Returns the checksum in the name of an object: the first 16 hexadecimal digits of a SHA-256.
   */
  static String hash(byte[] content) {
    return Hashing.sha256().hashBytes(content).toString().substring(0, 16);
  }

  /**
   * Stores a file atomically under the given name, replacing any existing object. The repository
   * may move or delete the source file.
   */
  void put(String name, Path file) throws IOException;

  /** Stores a small object atomically, replacing any existing one. Does not need the lock. */
  void write(String name, byte[] content) throws IOException;

  boolean contains(String name) throws IOException;

  /** Reads a small object into memory. */
  byte[] read(String name) throws IOException;

  /**
   * Copies an object to a new local file.
   *
   * @throws java.nio.file.NoSuchFileException if the object does not exist
   */
  void get(String name, Path target) throws IOException;

  /**
   * Returns a local path at which the object can be read without copying it, or empty if the
   * repository does not support that.
   */
  Optional<Path> file(String name);

  /** Returns the names and sizes of all objects whose names start with the prefix. */
  SortedMap<String, Long> list(String prefix) throws IOException;

  /**
   * Returns the directories directly below a prefix that ends with a slash. Each result includes
   * the prefix and ends with a slash.
   */
  List<String> directories(String prefix) throws IOException;

  /** Deletes an object if it exists. */
  void delete(String name) throws IOException;

  /** Returns the ID of the encryption key, or an empty string if objects are not encrypted. */
  default String keyId() {
    return "";
  }

  /**
   * Returns the underlying repository without the encryption layer. It exposes names and contents
   * as they are stored, including objects encrypted with other keys.
   */
  default Repository withoutKey() {
    return this;
  }

  /**
   * Returns the name under which an object is actually stored. The encryption layer appends the ID
   * of its key to the names of data files.
   */
  default String storedName(String name) {
    return name;
  }

  /**
   * Returns a directory for staging files before they are stored. May be used only while the lock
   * is held.
   */
  Path scratch() throws IOException;

  /**
   * Returns whether this location has been used for backups before. An empty directory may be the
   * mount point of a disk that is not mounted.
   */
  default boolean isInitialized() throws IOException {
    return true;
  }

  /**
   * Locks the repository until the result is closed, so that backups and prunes do not run
   * concurrently.
   *
   * @throws RepositoryLockedException if a conflicting operation holds the lock
   */
  Closeable lock(Operation operation) throws IOException;
}
