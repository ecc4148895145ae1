package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The checkpoint download and installation operations that the state machine needs for a full sync.
 */
public interface CheckpointTransfer {
  /**
   * Downloads the leader's checkpoint into the staging directory. The future completes with the
   * checkpoint's log position once it is verified and fsynced.
   *
   * @param leader the supplier of the leader's address, called for each attempt on an arbitrary
   *     thread
   */
  CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex);

  /**
   * Installs the fully staged checkpoint, if any, as the current state. Must be called while no
   * engine is open. Idempotent.
   */
  void installStaged() throws IOException;

  /** Deletes the staged checkpoint at the given log index, which will not be installed. */
  void discardStaged(long index);
}
