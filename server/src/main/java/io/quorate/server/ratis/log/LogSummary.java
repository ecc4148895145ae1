package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The result of successfully verifying a Raft log.
 *
 * @param first the index of the first entry, or one past the last index if the log is empty
 * @param last the position of the last entry, or {@link TermIndex#NONE} if the log is empty
 * @param term the highest term that this node has seen
 * @param tornRecord the location of a final record that a crash left incomplete and that was never
 *     acknowledged, if any
 */
public record LogSummary(long first, TermIndex last, long term, Optional<TornRecord> tornRecord) {
  static final LogSummary EMPTY = new LogSummary(0, TermIndex.NONE, 0, Optional.empty());

  /**
   * The location of a partially written record. Ratis cannot open the log until {@link
   * LogVerifier#truncate} removes the record.
   */
  public record TornRecord(Path file, long offset) {}

  public boolean isEmpty() {
    return last.index() < first;
  }

  /**
   * Returns whether the log can be replayed without a gap onto a state machine that has durably
   * applied the given index. If not, the caller must fetch a snapshot, because Ratis would wait for
   * the missing entries indefinitely.
   */
  public boolean canReplayFrom(long durableIndex) {
    return isEmpty() || first <= durableIndex + 1;
  }
}
