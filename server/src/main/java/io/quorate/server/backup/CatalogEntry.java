package io.quorate.server.backup;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.server.backup.repository.ArchiveChain;
import java.time.Instant;
import java.util.List;

/**
 * Records a backup or a restore in a repository's history. Entries are never encrypted, so that the
 * history remains readable after a key change. They contain no user data.
 *
 * @param sequence a number higher than that of every entry that existed when this one was written;
 *     0 for a {@linkplain #derive derived} entry
 * @param id the ID of the backup that was created or restored
 * @param manifest the name of that backup's manifest
 * @param created the creation time, in ISO 8601 format
 * @param keyId the ID of the backup's encryption key, or empty if it is not encrypted
 * @param groupId the cluster that was backed up or restored into
 * @param term the term of the backup's last log entry; for a restore, the term before the new
 *     epoch's first
 * @param index the index of the last log entry that was backed up or restored
 * @param timeline the log entries that were backed up or restored
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record CatalogEntry(
    int format,
    long sequence,
    Kind kind,
    String id,
    String manifest,
    String created,
    String keyId,
    String groupId,
    long term,
    long index,
    BackupTimeline timeline) {
  static final int FORMAT = 1;

  /** The kind of operation that a catalog entry records. */
  public enum Kind {
    @JsonProperty("manual")
    MANUAL,
    @JsonProperty("scheduled")
    SCHEDULED,
    /** A backup whose entry is lost or damaged. Such an entry is derived, and never stored. */
    @JsonProperty("unknown")
    UNKNOWN,
    @JsonProperty("restore")
    RESTORE
  }

  static CatalogEntry of(
      BackupManifest backup,
      String manifest,
      long sequence,
      Kind kind,
      String keyId,
      BackupTimeline timeline) {
    return new CatalogEntry(
        FORMAT,
        sequence,
        kind,
        backup.id(),
        manifest,
        backup.created(),
        keyId,
        backup.groupId(),
        backup.term(),
        backup.index(),
        timeline);
  }

  /**
   * Builds a catalog entry from the manifest of a backup that has no entry. Assumes that the
   * backed-up cluster never rolled back any log entries.
   */
  public static CatalogEntry derive(BackupManifest backup, String manifest, String keyId) {
    var span = new TermHistory.Span(0, backup.term(), backup.index());
    return of(
        backup,
        manifest,
        0,
        Kind.UNKNOWN,
        keyId,
        BackupTimeline.of(backup.groupId(), List.of(span)));
  }

  /**
   * Returns the catalog entry that records a restore of this backup into the given cluster,
   * starting the given epoch.
   *
   * @param replayed the archived entries that were replayed on the backup
   */
  public CatalogEntry restoredAs(
      String target, long epoch, long newSequence, ArchiveChain replayed) {
    BackupTimeline restored = timeline.extendedBy(groupId, replayed);
    return new CatalogEntry(
        FORMAT,
        newSequence,
        Kind.RESTORE,
        id,
        manifest,
        Instant.now().toString(),
        keyId,
        target,
        (epoch - 1) * TermHistory.TERMS_PER_EPOCH,
        replayed.end().index(),
        target.equals(groupId) ? restored : new BackupTimeline(restored.segments(), newSequence));
  }

  /** Returns the time at which this backup or restore was created, parsed from {@link #created}. */
  public Instant time() {
    return Instant.parse(created);
  }

  public TermIndex position() {
    return new TermIndex(term, index);
  }

  boolean describesBackup() {
    return kind != Kind.RESTORE;
  }
}
