package io.quorate.server.request.read;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.TestOperations;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * A {@link StateAccess} for tests, backed by a real storage engine. The test applies log entries to
 * the engine directly, without Raft.
 */
public final class EngineReplica implements StateAccess, AutoCloseable {
  volatile long generation = 1;

  /** A hook that runs just before each read view of the storage engine is opened. */
  volatile Runnable onView = () -> {};

  /**
   * The log index that {@link #applied} reports even if the storage engine has not reached it.
   * Tests set it to simulate a database that was reopened at an earlier index.
   */
  volatile long reportedIndex;

  private final Engine engine;
  private final ConcurrentSkipListMap<Long, CompletableFuture<Void>> waiters =
      new ConcurrentSkipListMap<>();

  EngineReplica(Path directory) {
    this(Engine.open(directory, StoreOptions.SMALL));
  }

  public EngineReplica(Engine engine) {
    this.engine = engine;
  }

  void put(long term, long index, String key, String value) {
    apply(term, index, TestOperations.put(Bytes.utf8(key), Bytes.utf8(value)));
  }

  void apply(long term, long index, Command command) {
    engine.apply(term, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    Map<Long, CompletableFuture<Void>> due = waiters.headMap(index, true);
    due.values().forEach(waiter -> waiter.complete(null));
    due.clear();
  }

  int waiting() {
    return waiters.size();
  }

  @Override
  public StateView view() {
    onView.run();
    return engine.view();
  }

  @Override
  public StateView cachedView() {
    onView.run();
    return engine.cachedView();
  }

  @Override
  public TermIndex applied() {
    TermIndex applied = engine.applied();
    return reportedIndex > applied.index() ? new TermIndex(applied.term(), reportedIndex) : applied;
  }

  @Override
  public TermIndex durable() {
    return engine.durable();
  }

  @Override
  public CompletableFuture<Void> awaitApplied(long index) {
    return applied().index() >= index
        ? CompletableFuture.completedFuture(null)
        : waiters.computeIfAbsent(index, _ -> new CompletableFuture<>());
  }

  @Override
  public long generation() {
    return generation;
  }

  @Override
  public void close() {
    engine.close();
  }
}
