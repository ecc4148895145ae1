package io.quorate.store;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The folder of the state: generations {@code gen-1, gen-2, …}, each a whole database, and a file
 * {@code CURRENT} that names the one in use.
 *
 * <p>Replacing the state builds a new generation beside the old one, under a name that is never
 * opened, renames it, then switches {@code CURRENT} by renaming a file. A crash at any instant
 * leaves either generation whole and in use; the other is removed on the next open.
 */
public final class StateDirectory {
  private static final String CURRENT = "CURRENT";
  private static final String PREFIX = "gen-";
  private static final String UNFINISHED = ".new";
  private static final String WRONG = "WRONG";

  private final Path directory;

  public StateDirectory(Path directory) {
    this.directory = directory;
  }

  /**
   * Opens the current generation, creating an empty one in an empty folder, and removes what others
   * left.
   */
  public RocksStore open(StoreOptions options) {
    try {
      DurableFiles.createDirectories(directory);
      String current = current();
      if (current.isEmpty()) {
        return create(PREFIX + 1, options);
      }
      if (!Files.isDirectory(directory.resolve(current))) {
        throw new CorruptStateException(
            directory.resolve(CURRENT) + " names " + current + ", which is missing");
      }
      use(current);
      return RocksStore.open(directory.resolve(current), options);
    } catch (IOException e) {
      throw StorageErrors.of("opening the state in " + directory, e);
    }
  }

  /**
   * An empty generation, under its own name at once, since a database that is open cannot be
   * renamed. Until it is whole, a file of the unfinished name says that it is not.
   */
  private RocksStore create(String generation, StoreOptions options) throws IOException {
    Path made = directory.resolve(generation);
    DurableFiles.deleteTree(made);
    DurableFiles.deleteTree(unfinished(generation));
    DurableFiles.replace(unfinished(generation), new byte[0]);
    RocksStore store = RocksStore.create(made, options);
    try {
      // Its files are on the disk; to open them here would end the lock that RocksDB has on one.
      DurableFiles.sync(made);
      use(generation);
      return store;
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Names the generation as the one in use, and removes all others. */
  private void use(String generation) throws IOException {
    DurableFiles.replace(
        directory.resolve(CURRENT), (generation + "\n").getBytes(StandardCharsets.UTF_8));
    for (String other : generations()) {
      if (!other.equals(generation)) {
        DurableFiles.deleteTree(directory.resolve(other));
      }
    }
  }

  private Path unfinished(String generation) {
    return directory.resolve(generation + UNFINISHED);
  }

  /**
   * Makes the checkpoint the current generation, for the next {@link #open}. A database that is
   * open stays as it is: close it, then open. The checkpoint's own folder is left alone; files are
   * linked where the file system can, else copied.
   *
   * @throws CorruptStateException a file differs from the manifest; nothing has changed
   */
  public void install(Checkpoint checkpoint) {
    checkpoint.verify();
    install(checkpoint, (file, to) -> link(checkpoint.directory().resolve(file.name()), to));
  }

  /** The same with files of its own, which it shares with no other node. */
  public void installCopy(Checkpoint checkpoint) {
    install(
        checkpoint,
        (file, to) -> {
          Path from = checkpoint.directory().resolve(file.name());
          file.requireSame(from, UncachedCopy.copy(from, to));
        });
  }

  /** How a file gets into a generation. */
  private interface Placing {
    void place(Checkpoint.CheckpointFile file, Path to) throws IOException;
  }

  private void install(Checkpoint checkpoint, Placing placing) {
    try {
      DurableFiles.createDirectories(directory);
      String next =
          PREFIX + (1 + generations().stream().mapToLong(StateDirectory::number).max().orElse(0));
      Path unfinished = unfinished(next);
      DurableFiles.deleteTree(unfinished);
      Files.createDirectory(unfinished);
      for (Checkpoint.CheckpointFile file : checkpoint.files()) {
        placing.place(file, unfinished.resolve(file.name()));
      }
      DurableFiles.syncAll(unfinished);
      // Opened once before it counts: files that cannot be opened must not replace those that can.
      RocksStore.openReadOnly(unfinished).close();
      DurableFiles.rename(unfinished, directory.resolve(next));
      DurableFiles.replace(
          directory.resolve(CURRENT), (next + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw StorageErrors.of("installing a checkpoint in " + directory, e);
    }
  }

  /** Writes down that the current generation is not to be used any more, until another one is. */
  public void condemn(String why) throws IOException {
    DurableFiles.replace(
        directory.resolve(current()).resolve(WRONG), why.getBytes(StandardCharsets.UTF_8));
  }

  /** Why the current generation is not to be used; empty = it is. */
  public Optional<String> condemned() throws IOException {
    Path wrong = directory.resolve(current()).resolve(WRONG);
    return Files.exists(wrong) ? Optional.of(Files.readString(wrong)) : Optional.empty();
  }

  /**
   * Copies the current generation, which must not be open, to a folder that does not exist, as one
   * of these folders: files are linked where the file system can.
   */
  public void copyTo(Path folder) throws IOException {
    Path copy = Files.createDirectories(folder.resolve(PREFIX + 1));
    String current = current();
    if (!current.isEmpty()) {
      try (var files = Files.list(directory.resolve(current))) {
        for (Path file : files.toList()) {
          link(file, copy.resolve(file.getFileName().toString()));
        }
      }
    }
  }

  // Database files other than *.sst are written to after they are opened, so they must not be
  // shared. What a symbolic link leads to belongs to somebody else.
  private static void link(Path from, Path to) throws IOException {
    if (from.toString().endsWith(".sst") && !Files.isSymbolicLink(from)) {
      try {
        Files.createLink(to, from);
        return;
      } catch (IOException | UnsupportedOperationException e) {
        // Another file system, or one without links.
      }
    }
    Files.copy(from, to);
  }

  /**
   * The number of the store's generation: higher than that of any state that this node had before.
   */
  public static long generation(RocksStore store) {
    return number(store.directory().getFileName().toString());
  }

  /** Empty when there is no state yet. */
  private String current() throws IOException {
    Path pointer = directory.resolve(CURRENT);
    if (Files.exists(pointer)) {
      String name = Files.readString(pointer).strip();
      if (number(name) == 0) {
        throw new CorruptStateException(
            pointer + " says \"" + name + "\"; expected the name of a generation");
      }
      return name;
    }
    List<String> finished =
        generations().stream()
            .filter(name -> number(name) > 0 && !Files.exists(unfinished(name)))
            .toList();
    if (finished.size() > 1) {
      throw new CorruptStateException(pointer + " is missing, and there are " + finished);
    }
    // One: it was the one in use.
    return finished.isEmpty() ? "" : finished.getFirst();
  }

  /** Names of generations, unfinished ones too. */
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

  /** 0 when it is not the name of a finished generation. */
  private static long number(String name) {
    return name.matches("gen-[1-9][0-9]{0,17}")
        ? Long.parseLong(name.substring(PREFIX.length()))
        : 0;
  }

  /** With all states in it. */
  public static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw StorageErrors.of("deleting " + directory, e);
    }
  }
}
