package io.quorate.server.backup.archive;

import io.quorate.command.TermIndex;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.SegmentInfo;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a writer's segments can be restored, which takes a restorable backup and an unbroken
 * chain of segments from that backup to the writer's position. It lists objects but reads no
 * segments. Not thread-safe.
 */
final class ArchiveVerifier {
  /**
   * How often the check is repeated if no backup was added or removed. It lists every segment since
   * the latest backup, so it is too expensive to run continuously.
   */
  static final Duration RECHECK_INTERVAL = Duration.ofHours(1);

  final ArchiveWriter writer;

  private final BackupStore store;
  private List<CatalogEntry> checkedBackups = List.of();
  private Instant recheckAt = Instant.MIN;
  private @Nullable Result result;

  /**
   * The result of a check.
   *
   * @param brokenAfter the position after which segments are missing, if the archive is not
   *     restorable although it had reached its latest backup
   */
  record Result(boolean restorable, Optional<TermIndex> brokenAfter) {}

  ArchiveVerifier(ArchiveWriter writer) {
    this.writer = writer;
    // The writer's store caches the catalog, and so cannot be shared with another thread.
    this.store = new BackupStore(writer.store.repository(), ProgressListener.NONE);
  }

  /**
   * Checks the archive, or returns the previous result if it is recent and the backups are the
   * same.
   *
   * @throws io.quorate.server.api.RequestException REFUSED if the repository's key has changed
   */
  Result check(Instant now) throws IOException {
    BackupCatalog catalog = store.catalog();
    store.requireKey(catalog);
    // Once a restored copy appears to have replaced this cluster, a default restore ignores this
    // archive until a new backup shows that the cluster is still in use.
    Optional<BackupCatalog.Cluster> cluster = catalog.cluster(writer.source.groupId());
    if (cluster.isPresent() && !catalog.active().contains(cluster.get())) {
      return new Result(false, Optional.empty());
    }
    List<CatalogEntry> backups = ArchiveWriter.backupsOnHistory(writer.source, store, catalog);
    if (result == null || !backups.equals(checkedBackups) || !now.isBefore(recheckAt)) {
      result = verify(backups);
      checkedBackups = backups;
      recheckAt = now.plus(RECHECK_INTERVAL);
    }
    return result;
  }

  private Result verify(List<CatalogEntry> backups) throws IOException {
    for (CatalogEntry backup : backups) {
      if (store.isRestorable(backup)) {
        // An older backup would need all the segments that this one needs.
        return verify(backup.position());
      }
    }
    return new Result(false, Optional.empty());
  }

  private Result verify(TermIndex backup) throws IOException {
    TermIndex end = writer.position();
    if (backup.index() >= end.index()) {
      return new Result(true, Optional.empty());
    }
    List<SegmentInfo> segments = store.archive().listReadableSince(writer.source.groupId(), backup);
    List<ArchiveChain> chains = ArchiveChain.from(backup, segments);
    if (chains.stream().anyMatch(chain -> chain.contains(end))) {
      return new Result(true, Optional.empty());
    }
    // A backup that is older than the whole archive is not a sign of a gap.
    boolean archivedBefore =
        segments.stream().anyMatch(segment -> segment.previous().compareTo(backup) <= 0);
    return new Result(false, Optional.of(chains.getLast().end()).filter(_ -> archivedBefore));
  }
}
