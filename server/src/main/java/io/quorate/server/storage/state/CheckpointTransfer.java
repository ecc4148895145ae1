package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The port to checkpoint transfer, as the state machine's host needs it. */
public interface CheckpointTransfer {
  /**
   * Downloads the leader's checkpoint into the staging area; completes with its position once it is
   * verified and fsynced.
   *
   * @param leader asked for each attempt, on any thread
   */
  CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex);

  /**
   * Makes a completely staged checkpoint, if there is one, the current state. Called while no
   * engine is open; safe to repeat.
   */
  void installStaged() throws IOException;

  /** Deletes the staged checkpoint that ends at this index, since nobody will install it. */
  void discardStaged(long index);
}
