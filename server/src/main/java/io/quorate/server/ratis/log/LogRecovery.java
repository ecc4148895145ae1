package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.DurableFiles;
import io.quorate.text.TermFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a Raft log after a power failure or disk corruption so that Ratis can open it (design
 * 036). Damaged segments are moved to {@code damaged-log/} and never deleted. Before removing
 * entries that the node may have acknowledged, recovery stores a {@link VoteRestriction}. Every
 * step can be interrupted and repeated. The log must not be open.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final Path current;
  private final GroupSpec group;

  /**
   * Supplies the last index that the state machine has durably applied. Called only if the log is
   * damaged.
   */
  @FunctionalInterface
  public interface AppliedIndex {
    long get() throws IOException;
  }

  /**
   * Creates the recovery for one log.
   *
   * @param current the directory of the log
   */
  public LogRecovery(Path current, GroupSpec group) {
    this.current = current;
    this.group = group;
  }

  /**
   * Verifies and repairs the segments.
   *
   * @throws LogDamagedException if a metadata file is damaged, which cannot be repaired safely
   */
  public LogSummary repairSegments(AppliedIndex applied) throws IOException {
    TruncationMarker.finish(current);
    closeRolledSegments();
    while (true) {
      try {
        LogSummary log = LogVerifier.verify(current);
        if (log.tornRecord().isPresent()) {
          LOG.info("removing a torn record from the end of the log: {}", log.tornRecord().get());
          LogVerifier.truncate(log.tornRecord().get());
        }
        return log;
      } catch (LogDamagedException damage) {
        List<LogSegmentFile> segments = LogSegmentFile.scan(current);
        int damaged =
            segments.stream()
                .map(segment -> segment.file().toString())
                .toList()
                .indexOf(damage.file());
        if (damaged < 0) {
          throw damage;
        }
        salvage(segments, damaged, damage, applied.get());
      }
    }
  }

  /**
   * Discards the log unless it {@linkplain OfflineLogEditor#matches matches} the state.
   *
   * @param state the position of the state, which must be durable
   */
  public static void discardUnlessMatching(GroupDirectory directory, TermIndex state)
      throws IOException {
    if (!OfflineLogEditor.matches(directory.log(), state)) {
      LOG.info("discarding the log, which does not contain entry {} of the state", state);
      directory.markInstalled(state.index());
      OfflineLogEditor.discard(directory.log());
    }
  }

  /**
   * Records that the entire Raft log is missing. This restricts the node's voting, because it may
   * have lost an unknown number of entries that it had acknowledged.
   */
  public void markLost(String cause) throws IOException {
    var position = new TermIndex(RaftMeta.read(current).term(), VoteRestriction.UNKNOWN_INDEX);
    raiseFloor(position, cause);
  }

  /**
   * Repairs the Raft metadata after the log segments have been repaired. If the node has recovered
   * the entries that it lost to earlier corruption, its {@link VoteRestriction} is lifted. The
   * stored term is raised if the log or a remaining restriction requires a higher one.
   *
   * <p>Call this method only after any interrupted promotion has been completed on disk, because
   * the stored term is used to detect such a promotion.
   *
   * @param end the last entry in the log or the last applied entry, whichever is later
   */
  public void repairMetadata(LogSummary log, TermIndex end) throws IOException {
    // The log has a higher term than raft-meta if that file was lost or damaged.
    long term = Math.max(log.term(), log.last().term());
    Optional<VoteRestriction> floor = VoteRestriction.read(current);
    if (floor.isPresent() && !floor.get().isAbove(end, group)) {
      VoteRestriction.remove(current);
    } else if (floor.isPresent()
        && floor.get().requiredIn(group).index() == VoteRestriction.UNKNOWN_INDEX) {
      // It is unknown where the log ended before it was damaged, so only an entry of a later term
      // proves that no entry is missing anymore. Raising the stored term forces the leader to step
      // down, which starts such a term.
      term = Math.max(term, floor.get().position().term() + 1);
    }
    if (term > log.term()) {
      LOG.warn(
          "raising the stored term from {} to {}",
          TermFormat.formatCell(log.term()),
          TermFormat.formatCell(term));
      RaftMeta.setTerm(current, term);
    }
  }

  /**
   * Renames any full log segment that still has the file name of an open segment, because a power
   * failure undid the rename.
   */
  private void closeRolledSegments() throws IOException {
    List<LogSegmentFile> segments = LogSegmentFile.scan(current);
    for (int i = 0; i + 1 < segments.size(); i++) {
      LogSegmentFile segment = segments.get(i);
      if (segment.isOpen()) {
        close(segment, segments.get(i + 1).start() - 1);
      }
    }
  }

  private void close(LogSegmentFile segment, long expectedEnd) throws IOException {
    LogSegmentScan.Result found;
    try {
      found = LogSegmentScan.scan(segment, new TermIndex(0, segment.start() - 1));
    } catch (LogDamagedException ignored) {
      return;
    }
    if (found.last().index() < segment.start() && expectedEnd < segment.start()) {
      DurableFiles.delete(segment.file());
    } else if (found.last().index() == expectedEnd) {
      LOG.info("closing log segment {}, whose rename was lost in a power failure", segment.file());
      DurableFiles.truncate(segment.file(), found.tornAt().orElse(segment.sizeBytes()));
      DurableFiles.rename(
          segment.file(), LogSegmentFile.closedPath(current, segment.start(), expectedEnd));
    }
  }

  private void salvage(
      List<LogSegmentFile> segments, int damaged, LogDamagedException damage, long applied)
      throws IOException {
    long term = RaftMeta.read(current).term();
    // If the state machine has already applied all the missing or damaged entries, they are not
    // needed. The log can then start after them, as if they had been purged.
    for (int first = Math.max(1, damaged);
        first <= damaged + 1 && first < segments.size();
        first++) {
      long start = segments.get(first).start();
      long before = LogSegmentScan.maxPosition(segments.get(first - 1), term).index();
      if (start <= applied + 1 && (first == damaged ? before < start - 1 : before < start)) {
        LOG.warn(
            "{}; no entry is lost, because the affected entries have already been applied",
            damage.getMessage());
        for (LogSegmentFile covered : segments.subList(0, damaged)) {
          DurableFiles.delete(covered.file());
        }
        if (first > damaged) {
          quarantine(segments.get(damaged).file());
        }
        return;
      }
    }

    TermIndex floor = TermIndex.NONE;
    for (LogSegmentFile segment : segments.subList(damaged, segments.size())) {
      TermIndex reach = LogSegmentScan.maxPosition(segment, term);
      floor = reach.compareTo(floor) > 0 ? reach : floor;
    }
    raiseFloor(floor, String.valueOf(damage.getMessage()));
    for (LogSegmentFile later : segments.subList(damaged + 1, segments.size()).reversed()) {
      quarantine(later.file());
    }
    keepPrefix(segments.get(damaged), damage.offset());
  }

  private void raiseFloor(TermIndex position, String cause) throws IOException {
    LOG.warn(
        "the Raft log is damaged: {}. Damaged files are kept in {}. This node will not start an"
            + " election until it has fetched the missing entries from a leader",
        cause,
        quarantineDirectory());
    new VoteRestriction(group.epoch(), position, cause.replace('\n', ' ')).raise(current);
  }

  /**
   * Truncates a segment to its first {@code length} bytes, and preserves the original file in
   * {@code damaged-log/}.
   */
  private void keepPrefix(LogSegmentFile segment, long length) throws IOException {
    if (length <= LogSegmentScan.HEADER_BYTES) {
      quarantine(segment.file());
      return;
    }
    byte[] prefix;
    try (InputStream in = Files.newInputStream(segment.file())) {
      prefix = in.readNBytes(Math.toIntExact(length));
    }
    // A hard link needs no space and works even if a sector cannot be read.
    Path kept = quarantinePath(segment.file());
    try {
      Files.createLink(kept, segment.file());
    } catch (IOException | UnsupportedOperationException e) {
      Files.copy(segment.file(), kept);
    }
    DurableFiles.syncAll(quarantineDirectory());
    DurableFiles.replace(segment.reopen(), prefix);
  }

  private void quarantine(Path file) throws IOException {
    DurableFiles.rename(file, quarantinePath(file));
  }

  /**
   * Returns an unused path for the file in the quarantine directory, creating the directory if
   * necessary.
   */
  private Path quarantinePath(Path file) throws IOException {
    DurableFiles.createDirectories(quarantineDirectory());
    Path target = quarantineDirectory().resolve(file.getFileName());
    for (int attempt = 1; Files.exists(target); attempt++) {
      target = target.resolveSibling(file.getFileName() + "." + attempt);
    }
    return target;
  }

  private Path quarantineDirectory() {
    return current.resolveSibling("damaged-log");
  }
}
