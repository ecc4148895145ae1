package io.quorate.bench.micro;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.OpenSession;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.StorageSettings;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A storage engine in a temporary directory, preloaded with all benchmark keys and one client
 * session. A background thread flushes the engine to disk, as the server's {@code StateFlusher}
 * does.
 */
final class PreloadedEngine implements AutoCloseable {
  static final long TERM = 1;
  private static final int LOAD_BATCH_SIZE = 250;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final TemporaryDirectory directory = TemporaryDirectory.create();
  private final Engine engine = Engine.open(directory.path(), ServerDefaults.store());
  private final long sessionId;
  private final BackgroundTask flusher;
  private long index;
  // Only the flusher thread accesses this timestamp, so it needs no synchronization.
  private long lastFlushNanos = System.nanoTime();

  PreloadedEngine(PutGenerator puts) {
    engine.loadHeaders();
    var open = Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setClient("micro"));
    sessionId = apply(new ClientOperation(open.build())).getSession().getSessionId();
    for (var key = 0; key < PutGenerator.KEYS; key += LOAD_BATCH_SIZE) {
      var chunk =
          IntStream.range(key, key + LOAD_BATCH_SIZE)
              .mapToObj(puts::to)
              .map(ProposedCommand::of)
              .toList();
      var _ = apply(entry(chunk));
    }
    engine.flush();
    flusher = new BackgroundTask("quorate-flusher", this::flushIfDue).every(POLL_INTERVAL);
  }

  private void flushIfDue() {
    var config = ServerDefaults.CONFIG;
    if (engine.unflushedBytes() >= config.get(StorageSettings.FLUSH_BYTES)
        || System.nanoTime() - lastFlushNanos
            >= config.get(StorageSettings.FLUSH_INTERVAL).toNanos()) {
      engine.flush();
      lastFlushNanos = System.nanoTime();
    }
  }

  long sessionId() {
    return sessionId;
  }

  OperationResult apply(Command command) {
    return apply(entry(List.of(ProposedCommand.of(command)))).getFirst().result();
  }

  List<AppliedCommand> apply(Entry entry) {
    return engine.apply(TERM, ++index, entry);
  }

  private static Entry entry(List<ProposedCommand> commands) {
    return new Entry(EntryBatcher.TIME_MS, EntryBatcher.TIME_MS, commands);
  }

  @Override
  public void close() {
    flusher.close();
    engine.close();
    directory.close();
  }

  /** A temporary directory that is deleted recursively on close. */
  private record TemporaryDirectory(Path path) implements AutoCloseable {
    static TemporaryDirectory create() {
      try {
        return new TemporaryDirectory(Files.createTempDirectory("quorate-micro"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      try {
        DurableFiles.deleteTree(path);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
