package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Restricts the voting of a node that has lost part of its Raft log to corruption.
 *
 * <p>The node may have acknowledged entries up to {@code position}. Until its log reaches that
 * position again, the node does not start elections, and votes only for candidates whose logs reach
 * that position. This preserves leader completeness (Raft dissertation, section 3.6.1). The
 * restriction is stored in the file {@code vote-floor} next to the log.
 *
 * @param epoch the epoch in which the damage was found
 * @param position an upper bound for the last entry that the log had
 * @param cause a description of the damage, on one line
 */
public record VoteRestriction(long epoch, TermIndex position, String cause) {
  /**
   * The placeholder index for a damaged log whose former end is unknown. Such a log counts as
   * restored only once it has an entry of a later term.
   */
  public static final long UNKNOWN_INDEX = Long.MAX_VALUE;

  private static final String FILE = "vote-floor";

  /**
   * Reads the {@code vote-floor} file in the log directory {@code current}. Returns empty if there
   * is none, which means that voting is not restricted by log damage.
   */
  public static Optional<VoteRestriction> read(Path current) throws IOException {
    Path file = current.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    List<String> lines = Files.readAllLines(file);
    try {
      var position = new TermIndex(Long.parseLong(lines.get(1)), Long.parseLong(lines.get(2)));
      return Optional.of(new VoteRestriction(Long.parseLong(lines.get(0)), position, lines.get(3)));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new LogDamagedException(file, 0, "expected an epoch, a term, an index and a cause");
    }
  }

  /**
   * Durably stores this voting restriction, unless the stored one already requires the damaged log
   * to catch up to a higher position.
   */
  public void raise(Path current) throws IOException {
    TermIndex highest =
        read(current)
            .map(VoteRestriction::position)
            .filter(old -> old.compareTo(position) > 0)
            .orElse(position);
    String content =
        String.join("\n", "" + epoch, "" + highest.term(), "" + highest.index(), cause, "");
    DurableFiles.replace(current.resolve(FILE), content.getBytes(StandardCharsets.UTF_8));
  }

  static void remove(Path current) throws IOException {
    DurableFiles.delete(current.resolve(FILE));
  }

  /**
   * Returns the position that the damaged log must catch up to before the node may vote normally
   * again. If a new primary has been promoted since the damage, the position is capped at the end
   * of that primary's log at promotion, because all later entries were discarded anyway.
   */
  public TermIndex requiredIn(GroupSpec group) {
    EpochHistory history = group.history();
    return history != null
            && group.epoch() > epoch
            && history.startPosition().compareTo(position) < 0
        ? history.startPosition()
        : position;
  }

  /**
   * Returns whether a log that was repaired after corruption, and now ends at {@code end}, may
   * still be missing entries that this node had acknowledged.
   */
  public boolean isAbove(TermIndex end, GroupSpec group) {
    return requiredIn(group).compareTo(end) > 0;
  }
}
