package io.quorate.server.backup;

import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.FileRepository;
import io.quorate.server.backup.repository.ReadAhead;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.SegmentInfo;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the archived segments that no remaining backup needs. The caller must have locked the
 * repository for pruning, so that no backup is being created. The archiver may keep writing.
 *
 * <p>Nodes prune too, and an archive can have millions of segments, so only one directory is held
 * in memory at a time.
 */
final class ArchivePruner {
  private static final Logger LOG = LoggerFactory.getLogger(ArchivePruner.class);

  /** The number of concurrent deletions. A day of archive can have 86,400 objects. */
  private static final int DELETERS = 16;

  /**
   * How long segments are kept if it is not certain that they are useless: those of a cluster whose
   * first backup may still be due, and empty ones from while a backup may have been running.
   */
  private static final Duration GRACE_PERIOD = Duration.ofDays(1);

  private final Repository repository;
  private final ArchiveStore archive;

  /**
   * What pruning needs to know about the whole archive of a cluster.
   *
   * @param continued the backups that a segment continues
   * @param end a segment with the highest position, or null if there are no segments
   * @param isOld whether nothing has been archived during the {@link #GRACE_PERIOD}
   */
  private record Summary(Set<CatalogEntry> continued, @Nullable SegmentInfo end, boolean isOld) {}

  ArchivePruner(BackupStore store) {
    this.repository = store.repository().withoutKey();
    this.archive = store.archive();
  }

  /**
   * Deletes segments, and returns their sizes.
   *
   * @param kept all remaining backups, including those that cannot be read with the store's key
   * @param prunedGroups the clusters of the backups that have just been deleted
   */
  LongSummaryStatistics run(List<CatalogEntry> kept, Set<String> prunedGroups) throws IOException {
    var deleted = new LongSummaryStatistics();
    for (String group : archive.groups()) {
      List<CatalogEntry> backups =
          kept.stream().filter(backup -> backup.groupId().equals(group)).toList();
      List<ArchiveStore.Directory> directories = archive.directories(group);
      Summary summary = summarize(directories, backups);
      if (!backups.isEmpty()) {
        CatalogEntry base = oldestBase(backups, summary.continued());
        // The next leader needs the end of a live archive to tell whether entries are missing.
        Predicate<SegmentInfo> expired =
            precedes(base).and(segment -> summary.isOld() || !segment.equals(summary.end()));
        for (ArchiveStore.Directory directory : directories) {
          if (directory.start().index() <= base.index()) {
            prune(directory, expired, deleted);
          }
        }
      } else if (prunedGroups.contains(group) || summary.isOld()) {
        for (ArchiveStore.Directory directory : directories) {
          prune(directory, _ -> true, deleted);
        }
      }
      removeIfEmpty(ArchiveStore.PREFIX + group);
    }
    return deleted;
  }

  private Summary summarize(List<ArchiveStore.Directory> directories, List<CatalogEntry> backups)
      throws IOException {
    Set<CatalogEntry> continued = new HashSet<>();
    SegmentInfo end = null;
    long latestMs = 0;
    for (ArchiveStore.Directory directory : directories) {
      for (SegmentInfo segment : archive.list(directory)) {
        backups.stream().filter(it -> segment.covers(it.position())).forEach(continued::add);
        if (end == null || segment.last().compareTo(end.last()) > 0) {
          end = segment;
        }
        latestMs = Math.max(latestMs, Math.max(segment.maxWallMs(), segment.completeUntilMs()));
      }
    }
    return new Summary(continued, end, latestMs < Instant.now().minus(GRACE_PERIOD).toEpochMilli());
  }

  /**
   * Returns the oldest backup that the archive continues, or else the latest backup. A backup from
   * before the archive began, or from within a gap, has no use for any segment.
   */
  private static CatalogEntry oldestBase(List<CatalogEntry> backups, Set<CatalogEntry> continued) {
    CatalogEntry latest = Collections.max(backups, BackupCatalog.BY_SEQUENCE);
    CatalogEntry oldest =
        backups.stream()
            .filter(backup -> backup.equals(latest) || continued.contains(backup))
            .min(BackupCatalog.BY_INDEX)
            .orElseThrow();
    if (oldest.kind() != CatalogEntry.Kind.SCHEDULED
        && latest.kind() == CatalogEntry.Kind.SCHEDULED) {
      LOG.info(
          "the archive is kept from manual backup {} on, until `quorate backup prune` deletes it",
          oldest.id());
    }
    return oldest;
  }

  /** Selects the segments that end before a backup, and the empty ones that are much older. */
  private static Predicate<SegmentInfo> precedes(CatalogEntry backup) {
    long createdMs = backup.time().toEpochMilli();
    return segment ->
        segment.last().index() < backup.index()
            || (segment.last().equals(backup.position())
                && segment.previous().equals(segment.last())
                && segment.completeUntilMs() < createdMs - GRACE_PERIOD.toMillis());
  }

  private void deleteAll(List<SegmentInfo> segments) throws IOException {
    try (ExecutorService threads = Executors.newFixedThreadPool(DELETERS)) {
      try {
        List<Future<?>> deletions = new ArrayList<>();
        for (SegmentInfo segment : segments) {
          deletions.add(
              threads.submit(() -> {
                repository.delete(segment.name());
                return null;
              }));
        }
        for (Future<?> deletion : deletions) {
          var _ = ReadAhead.await(deletion);
        }
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /**
   * Deletes the expired segments of a directory. If none remain in a file system, also removes the
   * directory and the unfinished uploads that crashed writers left in it.
   */
  private void prune(
      ArchiveStore.Directory directory,
      Predicate<SegmentInfo> expired,
      LongSummaryStatistics deleted)
      throws IOException {
    List<SegmentInfo> segments = archive.list(directory);
    List<SegmentInfo> unneeded = segments.stream().filter(expired).toList();
    deleteAll(unneeded);
    unneeded.forEach(segment -> deleted.accept(segment.sizeBytes()));
    boolean emptied = !unneeded.isEmpty() && unneeded.size() == segments.size();
    if (emptied && repository.file(directory.name()).isPresent()) {
      for (String name : repository.list(directory.name()).keySet()) {
        if (name.endsWith(FileRepository.PARTIAL)) {
          repository.delete(name);
        }
      }
      removeIfEmpty(directory.name());
    }
  }

  private void removeIfEmpty(String directory) throws IOException {
    Optional<Path> path = repository.file(directory);
    try {
      if (path.isPresent()) {
        Files.deleteIfExists(path.get());
      }
    } catch (DirectoryNotEmptyException e) {
      // The directory is still in use.
    }
  }
}
