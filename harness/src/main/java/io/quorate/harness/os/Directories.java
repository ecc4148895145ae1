package io.quorate.harness.os;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Operations on the data directories of stopped nodes. */
public final class Directories {
  private Directories() {}

  /** Deletes the contents of a directory but not the directory, which may be a mount point. */
  public static void empty(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      for (var entry : entries.toList()) DurableFiles.deleteTree(entry);
    }
  }
}
