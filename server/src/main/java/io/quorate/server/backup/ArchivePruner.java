package io.quorate.server.backup;

import io.quorate.command.TermIndex;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the archived segments that no remaining backup needs. The caller must have locked the
 * repository for pruning, so that no backup is being created. The archiver may keep writing.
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

  ArchivePruner(BackupStore store) {
    this.repository = store.repository().withoutKey();
    this.archive = new ArchiveStore(store);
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
      List<SegmentInfo> segments = archive.list(group);
      List<CatalogEntry> backups =
          kept.stream().filter(backup -> backup.groupId().equals(group)).toList();
      boolean isOld = isOld(segments);
      boolean isOrphan = prunedGroups.contains(group) || isOld;
      // The next leader needs the end of a live archive to tell whether entries are missing.
      Optional<SegmentInfo> end =
          segments.stream().max(Comparator.comparing(SegmentInfo::last)).filter(_ -> !isOld);
      Predicate<SegmentInfo> expired =
          backups.isEmpty()
              ? _ -> isOrphan
              : precedes(oldestBase(backups, segments)).and(it -> !end.equals(Optional.of(it)));
      List<SegmentInfo> unneeded = segments.stream().filter(expired).toList();
      deleteAll(unneeded);
      unneeded.forEach(segment -> deleted.accept(segment.sizeBytes()));
      removeDirectories(group, segments.stream().filter(expired.negate()).toList(), unneeded);
    }
    return deleted;
  }

  private static boolean isOld(List<SegmentInfo> segments) {
    long limitMs = Instant.now().minus(GRACE_PERIOD).toEpochMilli();
    return segments.stream()
        .allMatch(it -> Math.max(it.maxWallMs(), it.completeUntilMs()) < limitMs);
  }

  /**
   * Returns the oldest backup that the archive continues, or else the latest backup. A backup from
   * before the archive began, or from within a gap, has no use for any segment.
   */
  private static CatalogEntry oldestBase(List<CatalogEntry> backups, List<SegmentInfo> segments) {
    CatalogEntry latest = Collections.max(backups, BackupCatalog.BY_SEQUENCE);
    CatalogEntry oldest =
        backups.stream()
            .filter(backup -> backup.equals(latest) || covers(segments, backup.position()))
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

  private static boolean covers(List<SegmentInfo> segments, TermIndex position) {
    return segments.stream().anyMatch(segment -> segment.covers(position));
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
              threads.submit(
                  () -> {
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
   * Removes the directories that were emptied in a file system, together with the unfinished
   * uploads that crashed writers left in them.
   */
  private void removeDirectories(String group, List<SegmentInfo> kept, List<SegmentInfo> deleted)
      throws IOException {
    List<String> inUse = kept.stream().map(SegmentInfo::directory).distinct().toList();
    for (String directory : deleted.stream().map(SegmentInfo::directory).distinct().toList()) {
      if (!inUse.contains(directory) && repository.file(directory).isPresent()) {
        for (String name : repository.list(directory).keySet()) {
          if (name.endsWith(FileRepository.PARTIAL)) {
            repository.delete(name);
          }
        }
        removeIfEmpty(directory);
      }
    }
    removeIfEmpty(ArchiveStore.PREFIX + group);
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
