package io.quorate.server.state;

import io.quorate.command.TermIndex;
import io.quorate.server.consensus.PeerAddress;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** The port to checkpoint transfer, as the state machine's host needs it. */
public interface Checkpoints {
  /**
   * Downloads the peer's checkpoint into the staging area; completes with its position once it is
   * verified and fsynced.
   */
  CompletableFuture<TermIndex> fetch(PeerAddress source, long minimumIndex);

  /**
   * Makes a completely staged checkpoint, if there is one, the current state. Called while no
   * engine is open; safe to repeat.
   */
  void installStaged() throws IOException;

  /** Deletes the staged checkpoint that ends at this index, since nobody will install it. */
  void discardStaged(long index);
}
