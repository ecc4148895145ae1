package io.quorate.server.storage.state;

import io.quorate.engine.Engine;
import java.util.function.Supplier;

/**
 * The components that a Raft group needs to open and replace this node's copy of the state.
 *
 * @param source the supplier that opens the engine on the current state
 * @param witness whether this node is a witness, whose state has cluster membership but no user
 *     data
 */
public record StateMachineResources(
    LocalState state, Supplier<Engine> source, SnapshotTransfer snapshots, boolean witness) {}
