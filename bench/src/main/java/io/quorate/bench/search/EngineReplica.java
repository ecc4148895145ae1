package io.quorate.bench.search;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.storage.state.StateAccess;
import java.util.concurrent.CompletableFuture;

/**
 * Exposes an engine that receives no further writes as a {@link StateAccess}. Waiting for a log
 * index to be applied therefore never blocks.
 */
public record EngineReplica(Engine engine) implements StateAccess {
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
