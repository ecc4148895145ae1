package io.quorate.server.request.read;

import io.quorate.engine.StateView;
import java.util.function.UnaryOperator;

/**
 * Owns the database snapshot that one read uses. Closing the handle closes the snapshot, unless the
 * caller has taken ownership with {@link #keep}. Not thread-safe.
 */
final class ReadViewHandle implements AutoCloseable {
  private final StateView view;
  private final long generation;
  private final UnaryOperator<StateView> meter;
  private boolean kept;

  ReadViewHandle(StateView view, long generation, UnaryOperator<StateView> meter) {
    this.meter = meter;
    this.view = view;
    this.generation = generation;
  }

  /** Returns the snapshot as a view that charges its memory and its work to the request. */
  StateView metered() {
    return meter.apply(view);
  }

  StateView view() {
    return view;
  }

  /**
   * Returns the value of a counter that changes whenever the local database is replaced. The
   * counter was read just before the snapshot was opened. A concurrent replacement can therefore
   * make a valid snapshot look outdated, but cannot make an outdated one look valid.
   */
  long generation() {
    return generation;
  }

  void keep() {
    kept = true;
  }

  @Override
  public void close() {
    if (!kept) {
      view.close();
    }
  }
}
