package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.server.api.RequestException;
import io.quorate.server.replication.snapshot.CheckpointFactory;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.StateCheckpoints;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Checkpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** This node's state as others are given it; a witness gets and has one without data. */
final class SnapshotSource {
  private final LocalState state;
  private final SearchIndexes indexes;
  private final boolean witness;

  /**
   * @param witness whether this node has no data itself
   */
  SnapshotSource(LocalState state, SearchIndexes indexes, boolean witness) {
    this.state = state;
    this.indexes = indexes;
    this.witness = witness;
  }

  /**
   * @param take how a checkpoint with data is taken
   */
  CheckpointFactory by(BiFunction<Engine, Path, Checkpoint> take) {
    return new StateCheckpoints(
        (target, reader) -> take(target, CheckpointServer.isForWitness(reader), take),
        (into, reader) -> CheckpointServer.isForWitness(reader) ? List.of() : indexes.link(into));
  }

  private Checkpoint take(
      Path target, boolean withoutData, BiFunction<Engine, Path, Checkpoint> take) {
    return Optional.of(state)
        .filter(mine -> mine.haltedBecause() == null && (!witness || withoutData))
        .flatMap(
            mine ->
                mine.ask(
                    engine ->
                        withoutData
                            ? engine.checkpointWithoutData(target)
                            : take.apply(engine, target)))
        .orElseThrow(() -> RequestException.unavailable("this node has no state to give away now"));
  }
}
