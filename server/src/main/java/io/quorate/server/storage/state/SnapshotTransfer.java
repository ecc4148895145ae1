package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.PeerAddress;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Downloads and installs snapshots for a node that cannot catch up from the leader's log. */
public interface SnapshotTransfer {
  /**
   * Downloads the leader's snapshot into the staging directory. The future completes with the
   * snapshot's log position once it is verified and fsynced.
   *
   * @param leader the supplier of the leader's address, called for each attempt on an arbitrary
   *     thread
   */
  CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex);

  /** Returns whether an attempt to download has failed, and none has completed since. */
  boolean isRetrying();

  /**
   * Replaces the node's data with the completely downloaded snapshot, if there is one. The storage
   * engine must be closed. This method is idempotent.
   */
  void installStaged() throws IOException;
}
