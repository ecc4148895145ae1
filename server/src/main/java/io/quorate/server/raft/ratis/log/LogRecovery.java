package io.quorate.server.raft.ratis.log;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.store.DurableFiles;
import io.quorate.text.Terms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns whatever a power cut or a bad disk has left of a log into one that Ratis can open (design
 * 036). Damaged segments are moved to {@code damaged-log/} and never deleted. If entries are
 * removed that the node may have acknowledged, a {@link VoteFloor} is stored first. Every step can
 * be interrupted and repeated. The log must not be open.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final Path current;
  private final GroupSpec group;

  /** Supplies the last index that the state has durably applied. Called only after damage. */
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
        if (log.tear().isPresent()) {
          LOG.info("removing a torn record from the end of the log: {}", log.tear().get());
          LogVerifier.cut(log.tear().get());
        }
        return log;
      } catch (LogDamagedException damage) {
        List<LogSegmentFile> segments = LogSegmentFile.scan(current);
        int damaged =
            segments.stream().map(each -> each.file().toString()).toList().indexOf(damage.file());
        if (damaged < 0) {
          throw damage;
        }
        salvage(segments, damaged, damage, applied.get());
      }
    }
  }

  /** Records that the log has disappeared, so that its extent is unknown. */
  public void markLost(String cause) throws IOException {
    var position = new TermIndex(RaftMeta.read(current).term(), VoteFloor.UNKNOWN_INDEX);
    raiseFloor(position, cause);
  }

  /**
   * Removes a floor that has been reached, and raises the term where the log or the floor requires
   * it. Must run after a pending change of epoch, which the stored term indicates.
   *
   * @param end the later of the last entry of the log and the last one that the state has applied
   */
  public void repairMetadata(LogSummary log, TermIndex end) throws IOException {
    // Earlier versions could lose the rename of raft-meta in a power cut.
    long term = Math.max(log.term(), log.last().term());
    Optional<VoteFloor> floor = VoteFloor.read(current);
    if (floor.isPresent() && !floor.get().isAbove(end, group)) {
      VoteFloor.remove(current);
    } else if (floor.isPresent()
        && floor.get().requiredIn(group).index() == VoteFloor.UNKNOWN_INDEX) {
      // Only an entry of a later term reaches this floor. A higher term makes the leader step down.
      term = Math.max(term, floor.get().position().term() + 1);
    }
    if (term > log.term()) {
      LOG.warn(
          "raising the stored term from {} to {}",
          Terms.formatCell(log.term()),
          Terms.formatCell(term));
      RaftMeta.setTerm(current, term);
    }
  }

  /** Repeats the rename of a segment that was rolled just before a power cut. */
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
    LogSegmentScan.Found found;
    try {
      found = LogSegmentScan.scan(segment, new TermIndex(0, segment.start() - 1));
    } catch (LogDamagedException reportedByTheVerifier) {
      return;
    }
    if (found.last().index() < segment.start() && expectedEnd < segment.start()) {
      DurableFiles.delete(segment.file()); // It is empty.
    } else if (found.last().index() == expectedEnd) {
      LOG.info("closing {}, whose rename was lost in a power cut", segment.file());
      DurableFiles.truncate(segment.file(), found.tornAt().orElse(segment.sizeBytes()));
      DurableFiles.rename(
          segment.file(), LogSegmentFile.closedPath(current, segment.start(), expectedEnd));
    }
  }

  private void salvage(
      List<LogSegmentFile> segments, int damaged, LogDamagedException damage, long applied)
      throws IOException {
    long term = RaftMeta.read(current).term();
    // If the state covers everything up to the gap or the end of the damaged segment, the log can
    // start after it, as if it had been purged.
    for (int first = Math.max(1, damaged);
        first <= damaged + 1 && first < segments.size();
        first++) {
      long start = segments.get(first).start();
      long before = LogSegmentScan.reach(segments.get(first - 1), term).index();
      if (start <= applied + 1 && (first == damaged ? before < start - 1 : before < start)) {
        LOG.warn("{}; no entry is lost, because the state covers it", damage.getMessage());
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
      TermIndex reach = LogSegmentScan.reach(segment, term);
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
        "the Raft log is damaged: {}. Damaged files are kept in {}. This node does not campaign"
            + " until it has fetched the missing entries from a leader",
        cause,
        quarantineDirectory());
    new VoteFloor(group.epoch(), position, cause.replace('\n', ' ')).raise(current);
  }

  /** Replaces a segment with its first {@code length} bytes, and keeps the original. */
  private void keepPrefix(LogSegmentFile segment, long length) throws IOException {
    if (length <= LogSegmentScan.HEADER_BYTES) {
      quarantine(segment.file());
      return;
    }
    byte[] prefix;
    try (InputStream in = Files.newInputStream(segment.file())) {
      prefix = in.readNBytes(Math.toIntExact(length));
    }
    // A link needs no space and works even if a sector cannot be read.
    Path kept = quarantinePath(segment.file());
    try {
      Files.createLink(kept, segment.file());
    } catch (IOException | UnsupportedOperationException noLinks) {
      Files.copy(segment.file(), kept);
    }
    DurableFiles.syncAll(quarantineDirectory());
    DurableFiles.replace(segment.reopen(), prefix);
  }

  private void quarantine(Path file) throws IOException {
    DurableFiles.rename(file, quarantinePath(file));
  }

  /** Returns an unused name for the file in the quarantine directory, which it creates. */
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
