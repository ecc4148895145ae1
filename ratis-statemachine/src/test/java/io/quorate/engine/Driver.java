package io.quorate.engine;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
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

  /**
   * Applies a command in a log entry of its own, without a client session. The result has no
   * revision.
   */
  OperationResult run(Command command) {
    return TestResults.withoutRevision(entry(ProposedCommand.of(command)).getFirst().result());
  }

  AppliedCommand run(long session, long sequence, long acknowledged, Command command) {
    return entry(new ProposedCommand(session, sequence, acknowledged, command)).getFirst();
  }

  long openSession() {
    return run(TestOperations.openSession("test")).getSession().getSessionId();
  }

  void put(String key, String value) {
    run(TestOperations.put(Bytes.utf8(key), Bytes.utf8(value)));
  }

  static ClientOperation put(String key, long leaseId) {
    return TestOperations.put(
        Bytes.utf8(key), Bytes.utf8("v"), TestOperations.NONE, leaseId, false);
  }

  static ErrorCode reason(OperationResult result) {
    return result.getRejected().getCode();
  }

  static boolean reasonIs(OperationResult result, ErrorCode reason) {
    return reason(result) == reason;
  }

  @Override
  public void close() {
    engine.close();
  }
}
