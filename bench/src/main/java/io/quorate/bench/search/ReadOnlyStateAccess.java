package io.quorate.bench.search;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.storage.state.StateAccess;
import java.util.concurrent.CompletableFuture;

/**
 * Adapts a storage engine that receives no further writes to the {@link StateAccess} interface, so
 * that the benchmark can search it without a server. Waiting for a log index to be applied never
 * blocks.
 */
public record ReadOnlyStateAccess(Engine engine) implements StateAccess {
  @Override
  public StateView view() {
    return engine.view();
  }

  @Override
  public TermIndex applied() {
    return engine.applied();
  }

  @Override
  public TermIndex durable() {
    return engine.durable();
  }

  @Override
  public CompletableFuture<Void> awaitApplied(long index) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public long generation() {
    return 1;
  }
}
