package io.quorate.server.replication.snapshot;

import io.quorate.engine.Engine;
import io.quorate.server.api.RequestException;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Checkpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Creates checkpoints (snapshots) of this node's state for other nodes to download. A checkpoint
 * that is sent to or from a witness (a voter that stores only the log) contains no user data.
 */
public final class LocalCheckpointProvider {
  private final LocalState state;
  private final SearchIndexes indexes;
  private final boolean witness;

  /**
   * Creates an instance.
   *
   * @param witness whether this node is a witness and therefore has no data
   */
  public LocalCheckpointProvider(LocalState state, SearchIndexes indexes, boolean witness) {
    this.state = state;
    this.indexes = indexes;
    this.witness = witness;
  }

  /**
   * Returns a factory that creates checkpoints with the given function, or without data if the
   * recipient is a witness.
   *
   * @param checkpointer the function that creates a checkpoint with data in the given directory
   */
  public CheckpointFactory factory(BiFunction<Engine, Path, Checkpoint> checkpointer) {
    return new EngineCheckpointFactory(
        (target, reader) ->
            createCheckpoint(target, CheckpointServer.isForWitness(reader), checkpointer),
        (directory, reader) ->
            CheckpointServer.isForWitness(reader) ? List.of() : indexes.link(directory));
  }

  private Checkpoint createCheckpoint(
      Path target, boolean withoutData, BiFunction<Engine, Path, Checkpoint> checkpointer) {
    return Optional.of(state)
        .filter(local -> local.haltReason() == null && (!witness || withoutData))
        .flatMap(
            local ->
                local.query(
                    engine ->
                        withoutData
                            ? engine.checkpointWithoutData(target)
                            : checkpointer.apply(engine, target)))
        .orElseThrow(
            () -> RequestException.unavailable("this node cannot provide a checkpoint now"));
  }
}
