package io.quorate.server.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Keeps replaced copies of the data open until the scans on them have ended. Thread-safe. */
final class ReplacedEngines implements AutoCloseable {
  private final StateDirectory directory;

  @GuardedBy("this")
  private final Map<Long, Engine> byGeneration = new HashMap<>();

  ReplacedEngines(StateDirectory directory) {
    this.directory = directory;
  }

  /** Takes ownership of an engine that receives no new reads. */
  synchronized void add(Engine engine) {
    engine.releaseHeaders();
    try (StateView view = engine.view()) {
      byGeneration.put(view.generation(), engine);
    }
  }

  /** Returns the generations whose files must not be deleted yet. */
  synchronized Set<Long> generations() {
    return Set.copyOf(byGeneration.keySet());
  }

  /** Closes and deletes the copies that are no longer read. */
  synchronized void deleteUnused() throws IOException {
    for (var entry : Map.copyOf(byGeneration).entrySet()) {
      if (entry.getValue().openViews() == 0) {
        entry.getValue().close();
        byGeneration.remove(entry.getKey());
        directory.deleteGeneration(entry.getKey());
      }
    }
  }

  /** Closes the remaining copies. Their files are deleted when the state is next opened. */
  @Override
  public synchronized void close() {
    byGeneration.values().forEach(Engine::close);
    byGeneration.clear();
  }
}
