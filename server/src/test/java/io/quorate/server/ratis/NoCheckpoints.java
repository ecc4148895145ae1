package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.consensus.PeerAddress;
import io.quorate.server.state.Checkpoints;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Of a node that has nobody to fetch one from. */
final class NoCheckpoints implements Checkpoints {
  @Override
  public CompletableFuture<TermIndex> fetch(Supplier<PeerAddress> leader, long minimumIndex) {
    return CompletableFuture.failedFuture(new IOException("there is none"));
  }

  @Override
  public void installStaged() {}

  @Override
  public void discardStaged(long index) {}
}
