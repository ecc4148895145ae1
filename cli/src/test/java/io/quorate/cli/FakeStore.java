package io.quorate.cli;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/**
 * The data of a {@link FakeCluster}, kept in a single instance of the real storage engine without
 * replication or a Raft log.
 */
final class FakeStore implements AutoCloseable {
  private final Path directory = createDirectory();
  private final Engine engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
  private long index = 100;

  private static Path createDirectory() {
    try {
      return Files.createTempDirectory("quorate-fake");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  synchronized long index() {
    return index;
  }

  /**
   * Applies an operation and returns its result. Throws {@code InvalidCommandException} if the
   * operation is invalid.
   */
  synchronized OperationResult write(long session, long sequence, Operation operation) {
    var proposed = new ProposedCommand(session, sequence, 0, new ClientOperation(operation));
    index++;
    var applied = engine.apply(1, index, new Entry(index, index, List.of(proposed)));
    while (engine.hasIndexTasks()) {
      index++;
      var chunk = ProposedCommand.of(new Command.MaintainIndexes(1000));
      engine.apply(1, index, new Entry(index, index, List.of(chunk)));
    }
    return applied.getFirst().result();
  }

  <T> T read(Function<StateView, T> reader) {
    try (var view = engine.view()) {
      return reader.apply(view);
    }
  }

  GetResult get(ByteString key) {
    return read(view -> view.get(Bytes.wrap(key.toByteArray())))
        .map(kv -> GetResult.newBuilder().setFound(true).setKv(kv.toProto()).build())
        .orElseGet(GetResult::getDefaultInstance);
  }

  /** Returns all key-value pairs in [start, end), in key order. */
  List<KeyValue> range(ByteString start, ByteString end) {
    return read(view ->
        view
            .scan(
                Bytes.wrap(start.toByteArray()),
                Bytes.wrap(end.toByteArray()),
                0,
                Long.MAX_VALUE,
                false)
            .records()
            .stream()
            .map(io.quorate.command.KeyValue::toProto)
            .toList());
  }

  @Override
  public void close() {
    engine.close();
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
