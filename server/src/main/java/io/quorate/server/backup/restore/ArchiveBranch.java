package io.quorate.server.backup.restore;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupTimeline;
import io.quorate.server.backup.CatalogEntry;
import io.quorate.server.backup.repository.ArchiveChain;
import io.quorate.server.backup.repository.ArchiveStore;
import io.quorate.server.backup.repository.SegmentInfo;
import java.io.IOException;
import java.util.Optional;

/**
 * A restorable backup, and one path through the archived segments that follow it.
 *
 * @param base the oldest backup from which the chain can be replayed
 */
record ArchiveBranch(CatalogEntry base, ArchiveChain chain) {
  /**
   * The point that a branch had reached at some time.
   *
   * @param complete whether the branch is known to have had no further entries at that time
   */
  record Point(ArchiveBranch branch, TermIndex position, boolean complete) {}

  String groupId() {
    return base.groupId();
  }

  boolean contains(String groupId, TermIndex position) {
    return groupId().equals(groupId) && chain.contains(position);
  }

  /** Returns the backup's creation time, rounded up to a millisecond. */
  long startMs() {
    return base.time().plusNanos(999_999).toEpochMilli();
  }

  /** Returns the last index that is part of a timeline, or -1 if not even the backup is. */
  long lastIndexOn(BackupTimeline timeline) {
    if (!timeline.contains(groupId(), base.term(), base.index())) {
      return -1;
    }
    long last = base.index();
    for (ArchiveChain.Link link : chain.links()) {
      long end = Math.min(link.lastIndex(), timeline.lastIndex(groupId(), link.end().term()));
      last = Math.max(last, end);
      if (end < link.lastIndex()) {
        break;
      }
    }
    return last;
  }

  /**
   * Finds the last entry before the first one that is later than a time. Entries without a time are
   * included only if their term is known to have begun, because they may start a later branch.
   *
   * @return empty if the backup may contain later entries. A backup's creation time is the only
   *     evidence against that, unless an entry that follows the backup is early enough.
   */
  Optional<Point> at(long timeMs, ArchiveStore archive) throws IOException {
    TermIndex reached = startMs() <= timeMs ? chain.start() : TermIndex.NONE;
    for (ArchiveChain.Link link : chain.links()) {
      SegmentInfo segment = link.segment();
      if (segment.maxWallMs() <= timeMs) {
        reached = segment.maxWallMs() == 0 ? reached : link.end();
        continue;
      }
      if (reached.equals(TermIndex.NONE)) {
        return Optional.empty();
      }
      LogBatch batch = read(archive, segment, reached.index());
      for (long index = segment.previous().index() + 1; index <= link.lastIndex(); index++) {
        long wallMs = wallMs(batch, index);
        if (wallMs > timeMs) {
          return index <= base.index()
              ? Optional.empty()
              : Optional.of(new Point(this, reached, true));
        }
        if (wallMs > 0 && index > reached.index()) {
          reached = segment.positionAt(index);
        }
      }
    }
    return reached.equals(TermIndex.NONE)
        ? Optional.empty()
        : Optional.of(new Point(this, reached, endMs(chain) >= timeMs));
  }

  /**
   * Returns the latest time before which every acknowledged write is in a chain, or 0 if unknown. A
   * write that was acknowledged before an entry was proposed precedes that entry in the log.
   */
  static long endMs(ArchiveChain chain) {
    return chain.links().stream()
        .filter(link -> link.lastIndex() == link.segment().last().index())
        .mapToLong(link -> Math.max(link.segment().maxWallMs(), link.completeUntilMs()))
        .max()
        .orElse(0);
  }

  /** Returns the time of the last entry of a chain that has one, or 0 if none does. */
  static long lastWallMs(ArchiveChain chain, ArchiveStore archive) throws IOException {
    for (ArchiveChain.Link link : chain.links().reversed()) {
      SegmentInfo segment = link.segment();
      if (segment.maxWallMs() == 0 || link.lastIndex() == chain.start().index()) {
        continue;
      }
      if (link.lastIndex() == segment.last().index()) {
        return segment.maxWallMs();
      }
      LogBatch batch =
          read(archive, segment, Math.max(chain.start().index(), segment.previous().index()));
      for (long index = link.lastIndex(); index > segment.previous().index(); index--) {
        if (wallMs(batch, index) > 0) {
          return wallMs(batch, index);
        }
      }
    }
    return 0;
  }

  private static LogBatch read(ArchiveStore archive, SegmentInfo segment, long reachedIndex)
      throws IOException {
    try {
      return archive.read(segment).getBatch();
    } catch (RequestException e) {
      throw ArchiveReplay.withLastPoint(e, RestorableRange.describe(reachedIndex, 0));
    }
  }

  private static long wallMs(LogBatch batch, long index) throws IOException {
    return SegmentInfo.wallMs(
        batch.getEntries(Math.toIntExact(index - batch.getPreviousIndex() - 1)));
  }
}
