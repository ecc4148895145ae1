package io.quorate.engine;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Result;
import io.quorate.command.SessionOperation;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * Drives an engine in tests without a Raft log. Each call applies one entry at the next index, and
 * advances cluster time by 1 ms.
 */
final class Driver implements AutoCloseable {
  final Engine engine;
  long index;
  long timeMs = 1_000_000;

  Driver(Path directory) {
    engine = Engine.open(directory, StoreOptions.SMALL);
    index = Math.max(0, engine.applied().index());
  }

  List<AppliedCommand> entry(ProposedCommand... commands) {
    timeMs++;
    index++;
    return engine.apply(1, index, new Entry(timeMs, timeMs, Arrays.asList(commands)));
  }

  /** Applies a command in a log entry of its own, without a client session. */
  Result run(Command command) {
    return entry(ProposedCommand.of(command)).getFirst().result();
  }

  AppliedCommand run(long session, long sequence, long acknowledged, Command command) {
    return entry(new ProposedCommand(session, sequence, acknowledged, command)).getFirst();
  }

  long openSession() {
    return ((Result.SessionOpened) run(new SessionOperation.Open("test"))).sessionId();
  }

  void put(String key, String value) {
    run(new KvOperation.Put(Bytes.utf8(key), Bytes.utf8(value)));
  }

  static KvOperation.Put put(String key, long leaseId) {
    return new KvOperation.Put(Bytes.utf8(key), Bytes.utf8("v"), Precondition.NONE, leaseId, false);
  }

  static Result.Reason reason(Result result) {
    return ((Result.Rejected) result).reason();
  }

  static boolean reasonIs(Result result, Result.Reason reason) {
    return result instanceof Result.Rejected rejected && rejected.reason() == reason;
  }

  @Override
  public void close() {
    engine.close();
  }
}
