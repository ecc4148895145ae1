package io.quorate.server.backup.restore;

import static java.util.stream.Collectors.joining;

import io.quorate.command.TermIndex;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupCatalog;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.backup.restore.ArchiveBranch.Point;
import io.quorate.server.backup.restore.ArchiveHistory.Head;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the base backup and the archived segments for a restore. A planner lists the repository
 * once, when it is created. Not thread-safe.
 *
 * <p>The methods that return a plan throw {@link RequestException}: NOT_FOUND, with the restorable
 * ranges, if the repository does not cover the target; DATA_CORRUPT if something that the target
 * needs is missing or damaged; and REFUSED if it needs another encryption key, or if several
 * clusters use the repository.
 */
public final class RestorePlanner {
  private final BackupStore store;
  private final ArchiveStore archive;
  private final ArchiveHistory history;

  /** The only cluster to consider, or null for the current one and its predecessors. */
  private final @Nullable String groupId;

  /** The only backup that plans may start from, or null for any. */
  private final @Nullable String backupId;

  private RestorePlanner(BackupStore store, @Nullable String groupId, @Nullable String backupId)
      throws IOException {
    this.store = store;
    this.archive = store.archive();
    this.groupId = groupId;
    this.backupId = backupId;
    this.history =
        ArchiveHistory.load(
            store,
            groupId == null ? store.selectedGroups() : groupId::equals,
            backup -> backupId == null || backup.id().equals(backupId));
  }

  /** Returns a planner for the store's current timeline. */
  public static RestorePlanner of(BackupStore store) throws IOException {
    return new RestorePlanner(store, null, null);
  }

  /** Returns a planner that considers only one cluster, even if a restored one has replaced it. */
  public static RestorePlanner ofCluster(BackupStore store, String groupId) throws IOException {
    return new RestorePlanner(store, groupId, null);
  }

  /** Returns a planner whose plans all start from one backup, even if it is abandoned. */
  public static RestorePlanner from(BackupStore store, BackupManifest backup) throws IOException {
    return new RestorePlanner(store, backup.groupId(), backup.id());
  }

  /** Returns whether there are any archived segments. */
  public boolean hasArchive() {
    return !history.isEmpty();
  }

  /**
   * Plans a restore of the latest point on the current timeline. Without an archive, that is the
   * latest backup. If the point cannot be reached, this fails rather than return an earlier one.
   */
  public RestorePlan latest() throws IOException {
    if (!hasArchive()) {
      return RestorePlan.of(new BackupFinder(store).newest());
    }
    Head head = head();
    Optional<ArchiveBranch> branch = history.branchWith(head.groupId(), head.position());
    if (branch.isEmpty()) {
      throw unreachable(head);
    }
    return plan(branch.get(), head.position().index(), groupId == null);
  }

  /** Plans a restore of the entries up to an index, on the current timeline. */
  public RestorePlan atIndex(long index) throws IOException {
    List<ArchiveBranch> candidates = new ArrayList<>(backupId == null ? List.of() : branches());
    candidates.addAll(history.branchesOn(head().timeline()));
    for (ArchiveBranch branch : candidates.reversed()) {
      if (branch.chain().positionAt(index).isPresent()) {
        return plan(branch, index, false);
      }
    }
    throw notRestorable("index " + index, "");
  }

  /**
   * Plans a restore from a backup to a known position, on any timeline. Keeps only the names of the
   * segments in between in memory, so that a node can run it.
   */
  public static RestorePlan atPosition(BackupStore store, BackupManifest backup, TermIndex target)
      throws IOException {
    var archive = store.archive();
    var start = new TermIndex(backup.term(), backup.index());
    List<SegmentInfo> segments = new ArrayList<>();
    for (ArchiveStore.Directory directory : archive.directories(backup.groupId())) {
      if (directory.start().compareTo(target) < 0) {
        archive.list(directory).stream()
            .filter(it -> it.last().compareTo(start) > 0 && it.previous().compareTo(target) < 0)
            .filter(archive::canRead)
            .forEach(segments::add);
      }
    }
    Optional<ArchiveChain> chain = ArchiveChain.between(start, target, segments);
    if (chain.isEmpty()) {
      throw RequestException.notFound(
          "the archive in %s does not lead from backup %s to %s"
              .formatted(store.repository(), backup.id(), target));
    }
    return plan(backup, chain.get(), false, archive);
  }

  /**
   * Plans a restore that stops before the first entry that is later than a time. It follows the
   * branch that was live at that time, even if a restore has since abandoned that branch.
   */
  public RestorePlan atTime(Instant time) throws IOException {
    Head head = head();
    long timeMs = time.toEpochMilli();
    List<Point> points = new ArrayList<>(liveAt(head.groupId(), timeMs).stream().toList());
    if (points.isEmpty()) {
      for (String other : branches().stream().map(ArchiveBranch::groupId).distinct().toList()) {
        liveAt(other, timeMs).filter(Point::complete).ifPresent(points::add);
      }
    }
    if (points.size() > 1 && points.stream().anyMatch(point -> isOn(head, point))) {
      points.removeIf(point -> !isOn(head, point));
    }
    if (points.size() > 1) {
      throw RequestException.refused(
          "%s has archives of %d clusters at that time; choose one with %s"
              .formatted(
                  store.repository(),
                  points.size(),
                  points.stream()
                      .map(it -> store.selector(it.branch().groupId()))
                      .collect(joining(" or "))));
    }
    if (points.isEmpty() || !points.getFirst().complete()) {
      throw notRestorable(RestorableRange.formatTime(timeMs), alternative(points, timeMs));
    }
    return plan(points.getFirst().branch(), points.getFirst().position().index(), false);
  }

  /**
   * Returns the point that a cluster had reached at a time. Terms increase with time, so the live
   * branch is the one that had reached the highest position.
   */
  private Optional<Point> liveAt(String cluster, long timeMs) throws IOException {
    List<Point> points = new ArrayList<>();
    for (ArchiveBranch branch : branches()) {
      if (branch.groupId().equals(cluster)) {
        branch.at(timeMs, archive).ifPresent(points::add);
      }
    }
    return points.stream()
        .max(Comparator.comparing(Point::position).thenComparing(Point::complete))
        .map(it -> isOvertaken(it, timeMs) ? new Point(it.branch(), it.position(), false) : it);
  }

  /** Returns whether segments that cannot be restored show that the cluster was past a point. */
  private boolean isOvertaken(Point point, long timeMs) {
    return history.segments(point.branch().groupId()).stream()
        .filter(segment -> segment.maxWallMs() > 0 && segment.maxWallMs() <= timeMs)
        .filter(segment -> segment.last().compareTo(point.position()) > 0)
        .anyMatch(segment -> !point.branch().chain().contains(segment.last()));
  }

  private static boolean isOn(Head head, Point point) {
    TermIndex position = point.position();
    return head.timeline().contains(point.branch().groupId(), position.term(), position.index());
  }

  /** Suggests how to restore the last point before a time that the archive does not cover. */
  private String alternative(List<Point> points, long timeMs) {
    if (points.isEmpty() || !isOn(head(), points.getFirst())) {
      return "";
    }
    return ". The last restorable point before %s is --index %d"
        .formatted(RestorableRange.formatTime(timeMs), points.getFirst().position().index());
  }

  /** Returns the restorable ranges and the gaps of the archive, or nothing if there is none. */
  public List<RestorableRange> ranges() {
    BackupCatalog catalog = history.catalog();
    List<BackupCatalog.Cluster> clusters =
        groupId == null ? catalog.current() : catalog.cluster(groupId).stream().toList();
    return hasArchive() ? history.ranges(clusters.stream().map(history::head).toList()) : List.of();
  }

  /** Returns whether a plan ends on the current timeline. */
  public boolean isOnCurrentTimeline(RestorePlan plan) {
    TermIndex target = plan.target();
    return head().timeline().contains(plan.backup().groupId(), target.term(), target.index());
  }

  /** Returns whether the archive has entries that are later than a plan's, on any timeline. */
  public boolean hasEntriesAfter(RestorePlan plan) {
    long timeMs = Math.max(plan.time().toEpochMilli(), plan.chain().completeUntilMs());
    return history.segments().values().stream()
        .flatMap(List::stream)
        .filter(segment -> segment.maxWallMs() > timeMs)
        .anyMatch(segment -> !plan.chain().contains(segment.last()));
  }

  /**
   * Returns the end of the last segment that follows a plan's target although none of its entries
   * is later than a time. There is one only if the leader's clock went back.
   */
  public Optional<TermIndex> lastSkippedBefore(RestorePlan plan, Instant time) {
    return history.segments(plan.backup().groupId()).stream()
        .filter(segment -> segment.maxWallMs() > 0 && segment.maxWallMs() <= time.toEpochMilli())
        .map(SegmentInfo::last)
        .filter(last -> last.compareTo(plan.target()) > 0)
        .max(Comparator.naturalOrder());
  }

  /**
   * Reads every segment that has the repository's encryption key and is not part of a plan, and
   * checks it against its checksum.
   *
   * @return the number of segments read
   * @throws RequestException DATA_CORRUPT, naming the first damaged segment
   */
  public int verifySegmentsOutside(RestorePlan plan) throws IOException {
    var replayed = new HashSet<SegmentInfo>();
    plan.segments().forEach(link -> replayed.add(link.segment()));
    List<SegmentInfo> others =
        history.segments().values().stream()
            .flatMap(List::stream)
            .filter(segment -> archive.canRead(segment) && !replayed.contains(segment))
            .toList();
    try (var downloads = ArchiveReplay.download(store, others)) {
      for (int i = 0; i < others.size(); i++) {
        store.progress().onProgress("segments verified", i, 0);
        var _ = downloads.next();
      }
    }
    return others.size();
  }

  /** Returns the restorable parts of the current timeline, oldest first. */
  List<ArchiveBranch> currentBranches() {
    return history.branchesOn(head().timeline());
  }

  private List<ArchiveBranch> branches() {
    return history.branches();
  }

  private Head head() {
    BackupCatalog catalog = history.catalog();
    if (groupId == null) {
      return history.head(new BackupFinder(store).currentCluster(catalog));
    }
    return history.head(
        catalog
            .cluster(groupId)
            .orElseThrow(() ->
                RequestException.notFound(
                    "there is no backup of this cluster in " + store.repository())));
  }

  /** Returns the plan for an index on a branch, starting from the last backup before it. */
  private RestorePlan plan(ArchiveBranch branch, long index, boolean latest) throws IOException {
    return plan(branch, index, index, latest);
  }

  /** Returns the plan for an index on a branch, from a backup that is not after {@code start}. */
  RestorePlan plan(ArchiveBranch branch, long start, long index, boolean latest)
      throws IOException {
    BackupManifest backup = history.backupBefore(branch, start);
    var chain =
        new ArchiveChain(
            new TermIndex(backup.term(), backup.index()),
            branch.chain().upTo(index).links().stream()
                .filter(link -> link.lastIndex() >= backup.index())
                .toList());
    return plan(backup, chain, latest, archive);
  }

  private static RestorePlan plan(
      BackupManifest backup, ArchiveChain chain, boolean latest, ArchiveStore archive)
      throws IOException {
    long wallMs = ArchiveBranch.lastWallMs(chain, archive);
    return new RestorePlan(
        backup, chain, wallMs == 0 ? backup.time() : Instant.ofEpochMilli(wallMs), latest);
  }

  /** Explains why the end of the current timeline cannot be restored. */
  private RequestException unreachable(Head head) throws IOException {
    requireUsableBackup();
    List<ArchiveBranch> restorable = history.branchesOn(head.timeline());
    if (restorable.isEmpty()) {
      return notRestorable("the latest point", "");
    }
    ArchiveChain chain = restorable.getLast().chain();
    long last = chain.end().index();
    Optional<SegmentInfo> next =
        history.segments(head.groupId()).stream()
            .filter(segment -> segment.last().compareTo(chain.end()) > 0)
            .min(Comparator.comparing(SegmentInfo::last));
    String problem =
        next.isEmpty()
            ? "nothing after index " + last + " is archived"
            : archive.canRead(next.get())
                ? "the entries before segment " + next.get().name() + " are missing"
                : "segment " + next.get().name() + " needs another encryption key";
    return RequestException.corrupt(
        "the history in %s ends at index %d, but %s. The last restorable point is %s; to accept the loss of the later entries, use --index %d"
            .formatted(
                store.repository(),
                head.position().index(),
                problem,
                RestorableRange.describe(last, ArchiveBranch.endMs(chain)),
                last));
  }

  /** Reports why no backup is usable, if that is so. The usual reason is a wrong encryption key. */
  void requireUsableBackup() throws IOException {
    if (branches().isEmpty()) {
      var _ =
          new BackupFinder(store)
              .newest("this cluster", it -> groupId == null || it.groupId().equals(groupId));
    }
  }

  private RequestException notRestorable(String target, String advice) throws IOException {
    return notFound(target + " cannot be restored", advice);
  }

  /** Returns the error for a target outside the archive, which lists the restorable ranges. */
  RequestException notFound(String problem, String advice) throws IOException {
    requireUsableBackup();
    String ranges =
        ranges().stream()
            .filter(range -> range.kind() != RestorableRange.Kind.GAP)
            .map(RestorableRange::toString)
            .collect(joining("; "));
    return RequestException.notFound(
        "%s from %s. %s%s"
            .formatted(
                problem,
                store.repository(),
                ranges.isEmpty()
                    ? "No archived entries follow a backup there; choose a backup with --id"
                    : "The restorable ranges are: " + ranges,
                advice));
  }
}
