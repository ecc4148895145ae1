package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import java.util.function.Supplier;

/**
 * This node's copy of the state.
 *
 * @param source opens the current one
 * @param witness it has no data, only who belongs to the cluster
 */
public record LocalStateHost(
    LocalState state, Supplier<Engine> source, CheckpointTransfer checkpoints, boolean witness) {
  /** With data. */
  public LocalStateHost(LocalState state, Supplier<Engine> source, CheckpointTransfer checkpoints) {
    this(state, source, checkpoints, false);
  }
}
