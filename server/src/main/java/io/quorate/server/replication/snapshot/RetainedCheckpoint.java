package io.quorate.server.replication.snapshot;

import java.nio.file.Path;

/** A checkpoint that is kept for the node that asked for it. */
final class RetainedCheckpoint {
  final String groupId;
  final String nodeId;
  final Manifest manifest;
  final Path directory;
  private final CheckpointServer.Origin origin;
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
    this.usedAt = now;
  }

  boolean isFor(String group, String node) {
    return groupId.equals(group) && nodeId.equals(node);
  }

  /** Whether this state goes on as the log of that group does. */
  boolean isOf(CheckpointServer.Origin now) {
    return origin.equals(now) && manifest.position().index() >= now.minimumIndex().getAsLong();
  }

  void usedAt(long now) {
    usedAt = now;
  }

  long unusedNanos(long now) {
    return now - usedAt;
  }
}
