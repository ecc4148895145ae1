package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Manifest;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A snapshot that has been fully received, verified and fsynced, and is ready to be installed.
 *
 * @param directory the directory that contains exactly the files in the manifest
 * @param groupId the group that the snapshot belongs to; it must not be installed in any other
 *     group
 */
public record StagedSnapshot(Path directory, String groupId, Manifest manifest) {
  /** Deletes the snapshot along with its staging directory. */
  public void delete() throws IOException {
    DurableFiles.deleteTree(Objects.requireNonNull(directory.getParent()));
  }
}
