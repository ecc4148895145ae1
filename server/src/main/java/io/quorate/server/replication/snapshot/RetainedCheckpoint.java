package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Manifest;
import java.nio.file.Path;

/** A checkpoint that the sender retains on disk for the node that requested it. */
final class RetainedCheckpoint {
  final String groupId;
  final String nodeId;
  final Manifest manifest;
  final Path directory;
  private final CheckpointServer.Origin origin;
  private final long totalBytes;
  private volatile long usedAt;

  RetainedCheckpoint(
      String groupId,
      String nodeId,
      Manifest manifest,
      Path directory,
      CheckpointServer.Origin origin,
      long now) {
    this.groupId = groupId;
    this.nodeId = nodeId;
    this.manifest = manifest;
    this.directory = directory;
    this.origin = origin;
    this.totalBytes = manifest.totalBytes();
    this.usedAt = now;
  }

  boolean isFor(String group, String node) {
    return groupId.equals(group) && nodeId.equals(node);
  }

  /**
   * Returns whether this checkpoint can still be offered. This requires that the Raft group has not
   * been reopened since the checkpoint was created, and that the log still contains all entries
   * after it.
   */
  boolean isValidFor(CheckpointServer.Origin current) {
    return origin.equals(current)
        && manifest.position().index() >= current.minimumIndex().getAsLong();
  }

  /** Keeps the log entries that follow this checkpoint from being purged. */
  void retainLog() {
    origin.fullSyncs().onProgress(manifest.position().index(), totalBytes);
  }

  void markUsed(long now) {
    usedAt = now;
  }

  long idleNanos(long now) {
    return now - usedAt;
  }
}
