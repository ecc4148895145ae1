package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.SnapshotTransfer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A stub whose snapshot downloads always fail, for test nodes that have no peer to download from.
 */
final class NoSnapshots implements SnapshotTransfer {
  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    return CompletableFuture.failedFuture(new IOException("no snapshot is available"));
  }

  @Override
  public void installStaged() {}
}
