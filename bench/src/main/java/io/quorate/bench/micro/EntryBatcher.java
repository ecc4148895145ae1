package io.quorate.bench.micro;

import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import java.util.ArrayList;
import java.util.function.Supplier;

/** Batches one client's puts into log entries, as the leader does. */
final class EntryBatcher {
  /**
   * The timestamp of every generated log entry. Because the timestamp never advances, no session or
   * lease expires during the benchmark.
   */
  static final long TIME_MS = 1_800_000_000_000L;

  private final long sessionId;
  private final SessionSequenceGenerator sequences = new SessionSequenceGenerator();

  EntryBatcher(long sessionId) {
    this.sessionId = sessionId;
  }

  Entry next(int count, Supplier<ClientOperation> puts) {
    var first = sequences.begin(count);
    var commands = new ArrayList<ProposedCommand>(count);
    for (var i = 0; i < count; i++) {
      commands.add(new ProposedCommand(sessionId, first + i, sequences.acknowledged(), puts.get()));
    }
    return new Entry(TIME_MS, TIME_MS, commands);
  }
}
