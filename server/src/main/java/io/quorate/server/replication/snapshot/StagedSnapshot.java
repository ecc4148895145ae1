package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Manifest;
import java.nio.file.Path;

/**
 * A snapshot that has been fully received, verified and fsynced, and is ready to be installed.
 *
 * @param directory the directory that contains exactly the files in the manifest
 * @param groupId the group that the snapshot belongs to; it must not be installed in any other
 *     group
 */
public record StagedSnapshot(Path directory, String groupId, Manifest manifest) {}
