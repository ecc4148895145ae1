package io.quorate.server.replication.snapshot;

import io.quorate.command.TermIndex;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Creates snapshots of this node's state for other nodes to download. */
@FunctionalInterface
public interface SnapshotFactory {
  /**
   * Creates the directory and writes a snapshot of immutable files into it. Blocks while the state
   * is flushed and read once in full. Throws a {@code RequestException} if the node has no state to
   * send.
   */
  Contents create(Path directory, SnapshotRequester requester) throws IOException;

  /**
   * Adds search index files to the snapshot, so that the receiver does not have to rebuild the
   * indexes. Unreadable indexes are skipped.
   */
  default List<ManifestFile> addIndexes(Path directory, SnapshotRequester requester) {
    return List.of();
  }

  /** The format, log position and files of a snapshot, from which its {@link Manifest} is built. */
  record Contents(int format, TermIndex position, List<ManifestFile> files) {}
}
