package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Manifest;
import java.nio.file.Path;

/** A snapshot that the sender retains on disk for the node that requested it. */
final class RetainedSnapshot {
  final String groupId;
  final String nodeId;
  final Manifest manifest;
  final Path directory;
  private final SnapshotServer.Origin origin;
  private final long totalBytes;
  private volatile long usedAt;

  RetainedSnapshot(
      String groupId,
      String nodeId,
      Manifest manifest,
      Path directory,
      SnapshotServer.Origin origin,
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
   * Returns whether this snapshot can still be offered. This requires that the Raft group has not
   * been reopened since the snapshot was created, and that the log still contains all entries after
   * it.
   */
  boolean isValidFor(SnapshotServer.Origin current) {
    return origin.equals(current)
        && manifest.position().index() >= current.minimumIndex().getAsLong();
  }

  /** Keeps the log entries that follow this snapshot from being purged. */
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
