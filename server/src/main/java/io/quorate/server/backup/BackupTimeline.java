package io.quorate.server.backup;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.server.backup.repository.ArchiveChain;
import java.util.ArrayList;
import java.util.List;

/**
 * The history of log entries that produced a backup's data, similar to a PostgreSQL timeline. It
 * spans changes of primary and restores into new clusters.
 *
 * <p>A cluster never uses a term twice, so a group ID, a term and an index identify a log entry. An
 * entry that no segment covers was lost in a forced promotion, discarded by a restore, or written
 * later.
 *
 * @param segments the ranges of log entries, oldest first; never empty
 * @param startSequence the catalog sequence number at which the last cluster was restored from a
 *     backup; 0 if that cluster started empty
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record BackupTimeline(List<Segment> segments, long startSequence) {
  /**
   * A range of one cluster's log: the entries with terms from {@code firstTerm} to {@code lastTerm}
   * inclusive, up to {@code lastIndex}.
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Segment(String groupId, long firstTerm, long lastTerm, long lastIndex) {}

  public BackupTimeline {
    if (segments.isEmpty()) {
      throw new IllegalArgumentException("a timeline needs at least one segment");
    }
    segments = List.copyOf(segments);
  }

  /** Returns the log history of a cluster that started empty rather than from a backup. */
  static BackupTimeline of(String groupId, List<TermHistory.Span> spans) {
    return new BackupTimeline(
        spans.stream()
            .map(span -> new Segment(groupId, span.firstTerm(), span.lastTerm(), span.lastIndex()))
            .toList(),
        0);
  }

  /**
   * Returns whether the given log entry is part of the log history that produced the backup's data.
   */
  public boolean contains(String groupId, long term, long index) {
    return segments.stream()
        .anyMatch(segment ->
            segment.groupId.equals(groupId)
                && segment.firstTerm <= term
                && term <= segment.lastTerm
                && index <= segment.lastIndex);
  }

  /** Returns the last index of the epoch that a term belongs to, or -1 if it is not covered. */
  public long lastIndex(String groupId, long term) {
    return segments.stream()
        .filter(it -> it.groupId.equals(groupId) && it.firstTerm <= term && term <= it.lastTerm)
        .mapToLong(Segment::lastIndex)
        .max()
        .orElse(-1);
  }

  /** Returns this timeline followed by archived entries that continue its last entry. */
  public BackupTimeline extendedBy(String groupId, ArchiveChain chain) {
    List<Segment> all = new ArrayList<>(segments);
    for (ArchiveChain.Link link : chain.links()) {
      TermIndex end = link.end();
      boolean sameEpoch =
          TermHistory.epochOf(all.getLast().lastTerm) == TermHistory.epochOf(end.term());
      long firstTerm = sameEpoch ? all.removeLast().firstTerm : end.term();
      all.add(new Segment(groupId, firstTerm, end.term(), end.index()));
    }
    return new BackupTimeline(all, startSequence);
  }

  /** Returns the group id of the original cluster, from which all later ones were restored. */
  public String root() {
    return segments.getFirst().groupId;
  }
}
