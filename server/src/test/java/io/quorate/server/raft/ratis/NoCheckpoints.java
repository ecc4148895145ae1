package io.quorate.server.raft.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.state.CheckpointTransfer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Of a node that has nobody to fetch one from. */
final class NoCheckpoints implements CheckpointTransfer {
  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    return CompletableFuture.failedFuture(new IOException("there is none"));
  }

  @Override
  public void installStaged() {}

  @Override
  public void discardStaged(long index) {}
}
