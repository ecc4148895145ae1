package io.quorate.bench.turns;

import io.quorate.harness.load.Target;
import java.util.List;

/**
 * The open clients of a store, across which the load is distributed.
 *
 * @param closer the action that closes the clients' connections
 */
public record Clients(List<? extends Target> targets, Runnable closer) implements AutoCloseable {
  public Clients {
    targets = List.copyOf(targets);
  }

  @Override
  public void close() {
    closer.run();
  }
}
