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
 * Creates snapshots of this node's state for other nodes to download. A snapshot that is sent to or
 * from a witness (a voter that stores only the log) contains no user data.
 */
public final class LocalSnapshotProvider {
  private final LocalState state;
  private final SearchIndexes indexes;
  private final boolean witness;

  /**
   * Creates an instance.
   *
   * @param witness whether this node is a witness and therefore has no data
   */
  public LocalSnapshotProvider(LocalState state, SearchIndexes indexes, boolean witness) {
    this.state = state;
    this.indexes = indexes;
    this.witness = witness;
  }

  /**
   * Returns a factory that creates snapshots with the given function, or without data if the
   * recipient is a witness.
   *
   * @param checkpointer the function that creates a snapshot with data in the given directory
   */
  public SnapshotFactory factory(BiFunction<Engine, Path, Checkpoint> checkpointer) {
    return new EngineSnapshotFactory(
        (target, reader) ->
            createCheckpoint(target, SnapshotServer.isForWitness(reader), checkpointer),
        (directory, reader) ->
            SnapshotServer.isForWitness(reader) ? List.of() : indexes.link(directory));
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
        .orElseThrow(() -> RequestException.unavailable("this node cannot provide a snapshot now"));
  }
}
