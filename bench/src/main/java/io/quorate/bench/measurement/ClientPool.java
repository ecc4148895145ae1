package io.quorate.bench.measurement;

import io.quorate.harness.load.LoadTarget;
import java.util.List;

/**
 * The open clients of a store, across which the load is distributed.
 *
 * @param closer the action that closes the clients' connections
 */
public record ClientPool(List<? extends LoadTarget> targets, Runnable closer)
    implements AutoCloseable {
  public ClientPool {
    targets = List.copyOf(targets);
  }

  @Override
  public void close() {
    closer.run();
  }
}
