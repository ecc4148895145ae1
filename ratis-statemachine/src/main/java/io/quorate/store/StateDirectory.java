package io.quorate.store;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Manages the state directory. It contains generations {@code gen-1, gen-2, …}, each a complete
 * database, and a file {@code CURRENT} that names the active one.
 *
 * <p>To replace the state, a new generation is built under a temporary name and then renamed, after
 * which {@code CURRENT} is replaced atomically. After a crash at any point, either the old or the
 * new generation is complete and active. The other one is removed when the state is next opened.
 */
public final class StateDirectory {
  private static final String CURRENT = "CURRENT";
  private static final String PREFIX = "gen-";
  private static final Pattern GENERATION = Pattern.compile(PREFIX + "[1-9][0-9]{0,17}");
  private static final String UNFINISHED = ".new";
  private static final String UNUSABLE_MARKER = "WRONG";

  private final Path directory;

  public StateDirectory(Path directory) {
    this.directory = directory;
  }

  /**
   * Opens the current generation (copy of the database) and deletes all others. Creates an empty
   * database if there is none.
   */
  public RocksStore open(StoreOptions options) {
    return open(options, Set.of());
  }

  /**
   * Opens the current generation like {@link #open(StoreOptions)}, but keeps the given earlier
   * generations, which are still being read. The caller deletes them with {@link
   * #deleteGeneration}.
   */
  public RocksStore open(StoreOptions options, Set<Long> inUse) {
    try {
      DurableFiles.createDirectories(directory);
      String current = current();
      if (current.isEmpty()) {
        return create(PREFIX + 1, options);
      }
      if (!Files.isDirectory(directory.resolve(current))) {
        throw new CorruptStateException(
            directory.resolve(CURRENT) + " refers to generation " + current + ", which is missing");
      }
      activate(current, inUse);
      return RocksStore.open(directory.resolve(current), options);
    } catch (IOException e) {
      throw StorageErrors.of("opening the state in " + directory, e);
    }
  }

  /**
   * Creates an empty database directly in its final directory, because an open database cannot be
   * renamed. Until the database is ready, a marker file flags it as incomplete.
   */
  private RocksStore create(String generation, StoreOptions options) throws IOException {
    Path generationDirectory = directory.resolve(generation);
    DurableFiles.deleteTree(generationDirectory);
    DurableFiles.deleteTree(unfinished(generation));
    DurableFiles.replace(unfinished(generation), new byte[0]);
    RocksStore store = RocksStore.create(generationDirectory, options);
    try {
      // Fsync only the directory. The database files are already durable, and opening them here
      // would release RocksDB's file lock.
      DurableFiles.sync(generationDirectory);
      activate(generation, Set.of());
      return store;
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Makes the given generation the current one, and deletes all others that are not in use. */
  private void activate(String generation, Set<Long> inUse) throws IOException {
    if (Files.exists(directory.resolve(CURRENT))) {
      // It names this generation, but a killed process may not have made the rename durable.
      // Writing it again would fail on a full disk, before the other generations free their space.
      DurableFiles.sync(directory);
    } else {
      DurableFiles.replace(
          directory.resolve(CURRENT), (generation + "\n").getBytes(StandardCharsets.UTF_8));
    }
    for (String other : generations()) {
      if (!other.equals(generation) && !inUse.contains(number(other))) {
        DurableFiles.deleteTree(directory.resolve(other));
      }
    }
  }

  /** Deletes a generation that has been replaced and closed. */
  public void deleteGeneration(long generation) throws IOException {
    DurableFiles.deleteTree(directory.resolve(PREFIX + generation));
  }

  private Path unfinished(String generation) {
    return directory.resolve(generation + UNFINISHED);
  }

  /**
   * Installs a checkpoint as the current database, which takes effect at the next {@link #open}. An
   * open database is not affected, and must be closed and reopened. The checkpoint directory is not
   * modified. Files are hard-linked where the file system allows, and copied otherwise.
   *
   * @throws CorruptStateException if a file does not match the manifest, in which case the state is
   *     unchanged
   */
  public void install(Checkpoint checkpoint) {
    checkpoint.verify();
    install(checkpoint, (file, to) -> link(checkpoint.directory().resolve(file.name()), to));
  }

  /**
   * Installs a checkpoint like {@link #install}, but always copies the files, so that they are not
   * shared with another node.
   */
  public void installCopy(Checkpoint checkpoint) {
    install(
        checkpoint,
        (file, to) -> {
          Path from = checkpoint.directory().resolve(file.name());
          file.checkCrc32c(from, DirectIoCopy.copy(from, to));
        });
  }

  /** Links or copies a checkpoint file into the directory of a new database. */
  private interface FileInstaller {
    void install(Checkpoint.CheckpointFile file, Path to) throws IOException;
  }

  private void install(Checkpoint checkpoint, FileInstaller installer) {
    try {
      DurableFiles.createDirectories(directory);
      String next =
          PREFIX + (1 + generations().stream().mapToLong(StateDirectory::number).max().orElse(0));
      Path unfinished = unfinished(next);
      DurableFiles.deleteTree(unfinished);
      Files.createDirectory(unfinished);
      for (Checkpoint.CheckpointFile file : checkpoint.files()) {
        installer.install(file, unfinished.resolve(file.name()));
      }
      DurableFiles.syncAll(unfinished);
      // Check that the new database opens before it replaces a working one.
      RocksStore.openReadOnly(unfinished).close();
      DurableFiles.rename(unfinished, directory.resolve(next));
      DurableFiles.replace(
          directory.resolve(CURRENT), (next + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw StorageErrors.of("installing a snapshot in " + directory, e);
    }
  }

  /**
   * Writes a durable marker that prevents the current database from being used until a new copy
   * replaces it.
   */
  public void markUnusable(String reason) throws IOException {
    DurableFiles.replace(
        directory.resolve(current()).resolve(UNUSABLE_MARKER),
        reason.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the reason why the current database was marked as unusable, or empty if it is usable.
   */
  public Optional<String> unusableReason() throws IOException {
    Path marker = directory.resolve(current()).resolve(UNUSABLE_MARKER);
    return Files.exists(marker) ? Optional.of(Files.readString(marker)) : Optional.empty();
  }

  /**
   * Copies the current database, which must not be open, into a new state directory. Files are
   * hard-linked where the file system allows.
   */
  public void copyTo(Path target) throws IOException {
    Path copy = Files.createDirectories(target.resolve(PREFIX + 1));
    String current = current();
    if (!current.isEmpty()) {
      try (var files = Files.list(directory.resolve(current))) {
        for (Path file : files.toList()) {
          link(file, copy.resolve(file.getFileName().toString()));
        }
      }
    }
  }

  // Only SST files are immutable; RocksDB writes to the other files, so they must not be shared.
  // The target of a symbolic link is not owned by this node, so it is copied too.
  private static void link(Path from, Path to) throws IOException {
    if (from.toString().endsWith(".sst") && !Files.isSymbolicLink(from)) {
      try {
        Files.createLink(to, from);
        return;
      } catch (IOException | UnsupportedOperationException e) {
        // Fall back to copying, because the paths are on different file systems or hard links are
        // not supported.
      }
    }
    Files.copy(from, to);
  }

  /**
   * Returns the generation number of a store. The number increases each time this node's database
   * is replaced.
   */
  public static long generation(RocksStore store) {
    return number(store.directory().getFileName().toString());
  }

  /**
   * Returns the directory name of the current database, such as {@code gen-2}, or an empty string
   * if there is none yet.
   */
  private String current() throws IOException {
    Path pointer = directory.resolve(CURRENT);
    if (Files.exists(pointer)) {
      String name = Files.readString(pointer).strip();
      if (number(name) == 0) {
        throw new CorruptStateException(
            pointer + " contains \"" + name + "\"; expected the name of a generation");
      }
      return name;
    }
    List<String> finished =
        generations().stream()
            .filter(name -> number(name) > 0 && !Files.exists(unfinished(name)))
            .toList();
    if (finished.size() > 1) {
      throw new CorruptStateException(
          pointer + " is missing, and there is more than one generation: " + finished);
    }
    // The CURRENT file is missing, so the only complete database, if there is one, must be the
    // current one.
    return finished.isEmpty() ? "" : finished.getFirst();
  }

  /**
   * Returns the directory names of all generations (copies of the database), including incomplete
   * ones.
   */
  private List<String> generations() throws IOException {
    var names = new ArrayList<String>();
    try (var entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        String name = entry.getFileName().toString();
        if (name.startsWith(PREFIX)) {
          names.add(name);
        }
      }
    }
    return names;
  }

  /**
   * Returns N for a database directory named {@code gen-N}, or 0 for any other name, including that
   * of an incomplete database.
   */
  private static long number(String name) {
    return GENERATION.matcher(name).matches() ? Long.parseLong(name.substring(PREFIX.length())) : 0;
  }

  /** Deletes a state directory, including every copy of the database in it. */
  public static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw StorageErrors.of("deleting " + directory, e);
    }
  }
}
