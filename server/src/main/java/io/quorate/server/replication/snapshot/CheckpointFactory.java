package io.quorate.server.replication.snapshot;

import io.quorate.command.TermIndex;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Makes checkpoints of this node's state. */
@FunctionalInterface
public interface CheckpointFactory {
  /**
   * Creates the directory and fills it with files that never change again. Blocks: it flushes the
   * state and reads all of it once. Throws a RequestException when the node has no state to give
   * away.
   *
   * @param member id of the node that it is for
   */
  Contents make(Path directory, String member) throws IOException;

  /**
   * Adds files that spare the receiver work and that it can do without: older versions ignore them.
   * Those that cannot be read are left out.
   */
  default List<ManifestFile> addIndexes(Path directory, String member) {
    return List.of();
  }

  /** What a checkpoint holds; see {@link Manifest}. */
  record Contents(int format, TermIndex position, List<ManifestFile> files) {}
}
