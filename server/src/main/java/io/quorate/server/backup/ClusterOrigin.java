package io.quorate.server.backup;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes where the initial data of a cluster came from. It is stored in the state of a restored
 * cluster or a promoted mirror.
 *
 * @param segments the timeline of the initial data
 * @param startSequence see {@link BackupTimeline#startSequence}
 * @param predecessors the group IDs of the clusters whose repositories this cluster may continue
 */
public record ClusterOrigin(
    List<BackupTimeline.Segment> segments, long startSequence, List<String> predecessors) {

  /** Parses a stored origin, which is empty if the cluster started without data. */
  static ClusterOrigin parse(Bytes stored) {
    try {
      return stored.isEmpty()
          ? new ClusterOrigin(List.of(), 0, List.of())
          : BackupManifest.parse(stored.array(), CatalogEntry.FORMAT, ClusterOrigin.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the origin to store in the state of a promoted mirror, so that the new cluster's
   * backups continue the timeline of the original cluster.
   *
   * @param origin the stored origin of the mirrored cluster
   */
  public static Bytes ofPromotion(String groupId, List<TermHistory.Span> history, Bytes origin) {
    ClusterOrigin mirrored = parse(origin);
    // A mirror does not know the repository, so each backup lowers the sequence number to its own.
    return new ClusterOrigin(
            mirrored.timeline(groupId, history, 0).segments(),
            Long.MAX_VALUE,
            Stream.concat(mirrored.predecessors.stream(), Stream.of(groupId)).toList())
        .toBytes();
  }

  /**
   * Returns the timeline of the cluster that has this origin.
   *
   * @param sequence the current catalog sequence number. It limits {@link #startSequence}, because
   *     the cluster may have been restored from a repository whose numbers are higher.
   */
  BackupTimeline timeline(String groupId, List<TermHistory.Span> history, long sequence) {
    List<BackupTimeline.Segment> own = BackupTimeline.of(groupId, history).segments();
    return new BackupTimeline(
        Stream.concat(segments.stream(), own.stream()).toList(), Math.min(startSequence, sequence));
  }

  public Bytes toBytes() {
    return Bytes.wrap(BackupManifest.toJson(this));
  }
}
