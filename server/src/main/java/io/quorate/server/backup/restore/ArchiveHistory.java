package io.quorate.server.backup.restore;

import io.quorate.command.TermIndex;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.BackupTimeline;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.backup.restore.RestorableRange.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Combines a repository's catalog with a listing of its archive, to determine the branches that can
 * be restored and the timeline that each cluster is on. No segment is read. Immutable.
 */
final class ArchiveHistory {
  private final BackupCatalog catalog;
  private final Map<String, List<SegmentInfo>> segments;
  private final Map<CatalogEntry, BackupManifest> backups = new LinkedHashMap<>();
  private final List<ArchiveBranch> branches = new ArrayList<>();

  /**
   * The most recent point of a cluster's history that the repository has a record of.
   *
   * @param groupId the cluster that wrote the entry at that position, which is the original cluster
   *     if a restored one has not stored anything yet
   * @param timeline the history up to that position or, if there is a gap, up to the gap
   */
  record Head(String groupId, TermIndex position, BackupTimeline timeline) {}

  private ArchiveHistory(BackupCatalog catalog, Map<String, List<SegmentInfo>> segments) {
    this.catalog = catalog;
    this.segments = segments;
  }

  /**
   * Lists a repository.
   *
   * @param groups selects the clusters whose archives are listed
   * @param bases selects the backups that a restore may start from
   */
  static ArchiveHistory load(
      BackupStore store, Predicate<String> groups, Predicate<CatalogEntry> bases)
      throws IOException {
    var archive = store.archive();
    Map<String, List<SegmentInfo>> segments = new HashMap<>();
    for (String groupId : archive.groups()) {
      if (groups.test(groupId)) {
        segments.put(groupId, archive.list(groupId));
      }
    }
    var history = new ArchiveHistory(store.catalog(), segments);
    List<BackupStore.Listed> listed = history.isEmpty() ? List.of() : store.list(history.catalog);
    Map<CatalogEntry, BackupManifest> usable = new HashMap<>();
    for (BackupStore.Listed backup : listed) {
      CatalogEntry entry = backup.entry();
      if (entry != null && backup.isRestorable() && groups.test(entry.groupId())) {
        usable.put(entry, Objects.requireNonNull(backup.backup()));
      }
    }
    usable.keySet().stream()
        .filter(bases)
        .sorted(BackupCatalog.BY_INDEX)
        .forEach(entry -> history.add(entry, Objects.requireNonNull(usable.get(entry)), archive));
    return history;
  }

  private void add(CatalogEntry entry, BackupManifest backup, ArchiveStore archive) {
    backups.put(entry, backup);
    if (branchWith(entry.groupId(), entry.position()).isEmpty()) {
      List<SegmentInfo> readable =
          segments(entry.groupId()).stream().filter(archive::canRead).toList();
      ArchiveChain.from(entry.position(), readable)
          .forEach(chain -> branches.add(new ArchiveBranch(entry, chain)));
    }
  }

  /** Returns whether there are no segments. */
  boolean isEmpty() {
    return segments.values().stream().allMatch(List::isEmpty);
  }

  BackupCatalog catalog() {
    return catalog;
  }

  List<SegmentInfo> segments(String groupId) {
    return segments.getOrDefault(groupId, List.of());
  }

  Map<String, List<SegmentInfo>> segments() {
    return segments;
  }

  /** Returns the branches, ordered by the index of their base and then by their last term. */
  List<ArchiveBranch> branches() {
    return branches;
  }

  Optional<ArchiveBranch> branchWith(String groupId, TermIndex position) {
    return branches.reversed().stream().filter(it -> it.contains(groupId, position)).findFirst();
  }

  /** Returns the last restorable backup on a branch that is not after an index. */
  BackupManifest backupBefore(ArchiveBranch branch, long index) {
    return backups.entrySet().stream()
        .filter(it -> it.getKey().index() <= index)
        .filter(it -> branch.contains(it.getKey().groupId(), it.getKey().position()))
        .reduce((_, later) -> later)
        .orElseThrow()
        .getValue();
  }

  /**
   * Returns where a cluster's history ends. As in the catalog, the highest term and index decide.
   * Segments from before the last recorded restore are ignored, because it may have discarded them.
   */
  Head head(BackupCatalog.Cluster cluster) {
    CatalogEntry recorded = cluster.head();
    BackupTimeline.Segment end = recorded.timeline().segments().getLast();
    var endPosition = new TermIndex(end.lastTerm(), end.lastIndex());
    List<SegmentInfo> later =
        segments(cluster.groupId()).stream()
            .filter(segment -> segment.last().compareTo(recorded.position()) >= 0)
            .toList();
    if (later.isEmpty()) {
      return new Head(end.groupId(), endPosition, recorded.timeline());
    }
    TermIndex last = later.stream().map(SegmentInfo::last).max(Comparator.naturalOrder()).get();
    // A restore that was not recorded may have branched off before the catalog's last backup.
    Optional<ArchiveBranch> branch = branchWith(cluster.groupId(), last);
    BackupTimeline timeline;
    if (branch.isPresent()) {
      timeline = branch.get().base().timeline().extendedBy(cluster.groupId(), branch.get().chain());
    } else if (end.groupId().equals(cluster.groupId())) {
      ArchiveChain chain = ArchiveChain.from(endPosition, later).getLast();
      timeline = recorded.timeline().extendedBy(cluster.groupId(), chain);
    } else {
      timeline = recorded.timeline();
    }
    return new Head(cluster.groupId(), last, timeline);
  }

  /** Returns the restorable ranges and gaps of the given timelines, and then the abandoned ones. */
  List<RestorableRange> ranges(List<Head> heads) {
    List<RestorableRange> ranges = new ArrayList<>();
    heads.forEach(head -> ranges.addAll(rangesAndGaps(head)));
    for (ArchiveBranch branch : branches) {
      long shared =
          heads.stream().mapToLong(head -> branch.lastIndexOn(head.timeline)).max().orElse(-1);
      if (shared < branch.chain().end().index() && !branch.chain().links().isEmpty()) {
        ranges.add(range(Kind.ABANDONED, branch, shared + 1, branch.chain()));
      }
    }
    return ranges.stream().distinct().toList();
  }

  /** Returns the parts of the branches that are on a timeline, oldest first. */
  List<ArchiveBranch> branchesOn(BackupTimeline timeline) {
    Map<CatalogEntry, ArchiveBranch> longest = new LinkedHashMap<>();
    for (ArchiveBranch branch : branches) {
      long last = branch.lastIndexOn(timeline);
      ArchiveBranch other = longest.get(branch.base());
      if (last >= 0 && (other == null || other.chain().end().index() <= last)) {
        longest.put(branch.base(), new ArchiveBranch(branch.base(), branch.chain().upTo(last)));
      }
    }
    return List.copyOf(longest.values());
  }

  private List<RestorableRange> rangesAndGaps(Head head) {
    List<RestorableRange> ranges = new ArrayList<>();
    RestorableRange previous = null;
    for (ArchiveBranch branch : branchesOn(head.timeline)) {
      RestorableRange range = range(Kind.CURRENT, branch, 0, branch.chain());
      // The time between backups that predate the archive is not a gap.
      if (previous != null
          && previous.toIndex() + 1 < range.fromIndex()
          && (!ranges.isEmpty() || isArchivedBefore(branch))) {
        ranges.add(gap(previous, range.fromIndex() - 1, branch.startMs()));
      }
      if (!branch.chain().links().isEmpty()) {
        ranges.add(range);
      }
      previous = range;
    }
    if (previous != null && branchWith(head.groupId, head.position).isEmpty()) {
      ranges.add(gap(previous, head.position.index(), 0));
    }
    return ranges;
  }

  private boolean isArchivedBefore(ArchiveBranch branch) {
    return segments(branch.groupId()).stream()
        .anyMatch(segment -> segment.last().index() < branch.base().index());
  }

  private static RestorableRange gap(RestorableRange after, long toIndex, long toMs) {
    return new RestorableRange(
        Kind.GAP, after.backupId(), after.toIndex() + 1, toIndex, after.toMs(), toMs);
  }

  private static RestorableRange range(
      Kind kind, ArchiveBranch branch, long firstIndex, ArchiveChain chain) {
    long fromIndex = Math.max(firstIndex, chain.start().index());
    long toMs = ArchiveBranch.endMs(chain);
    long fromMs =
        fromIndex == chain.start().index()
            ? branch.startMs()
            : chain.links().stream()
                .filter(link -> link.lastIndex() >= fromIndex && link.segment().maxWallMs() > 0)
                .mapToLong(link -> Math.min(link.segment().maxWallMs(), toMs))
                .findFirst()
                .orElse(toMs);
    boolean hasTimes = fromMs <= toMs;
    return new RestorableRange(
        kind,
        branch.base().id(),
        fromIndex,
        chain.end().index(),
        hasTimes ? fromMs : 0,
        hasTimes ? toMs : 0);
  }
}
